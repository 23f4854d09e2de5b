using Ballast.Drills.Checks;
using Ballast.Drills.Stages;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

internal sealed class WorkerLost()
    : Scenario(
        "worker-lost",
        "A worker loses power. A Deployment's pod is replaced elsewhere. A StatefulSet's is not without fencing: it might still run."
    )
{
    private static readonly Limit Replaced = PodsReplaced.AtMost(15);

    internal override IReadOnlyList<Limit> Limits =>
        [Replaced, Measure.ApplicationErrors.AtMost(1), NothingFails, LeadersStay, Measure.Recovery.AtMost(45)];

    internal override async Task PlayAsync(Stage stage)
    {
        var host = stage.Pick(await stage.ApplicationHostsAsync());
        await stage.RequireDeadNodeEvictionAsync();
        var pods = stage.Target.Api.Resources<V1Pod>();
        var ns = stage.Sandbox.Namespace;
        var name = await CreateStatefulPodAsync(stage, host);
        await stage.UntilAsync("a StatefulSet runs there", async cancel =>
            (await pods.GetAsync(ns, name, cancel)).Status?.Phase == "Running"
        );
        await IdentifyAsync();

        await stage.PowerOffAsync(host);
        await stage.ExpectAsync(Replaced, cancel => stage.Target.Application!.RunsWithoutAsync([host], cancel));
        await stage.HoldAsync(seconds: 1);
        await IdentifyAsync();

        async Task IdentifyAsync() =>
            stage.Seen.Identify($"the name {name}", $"pod {(await pods.GetAsync(ns, name, stage.Cancel)).Metadata.Uid}", "the drill");
    }

    private static async Task<string> CreateStatefulPodAsync(Stage stage, string host)
    {
        var sets = stage.Target.Api.Resources<V1StatefulSet>();
        var metadata = stage.Sandbox.Metadata("stateful");
        var labels = new Dictionary<string, string> { ["app"] = metadata.Name };
        var template = new V1PodTemplateSpec
        {
            Metadata = new() { Labels = labels },
            Spec = stage.Target.Application!.Pod with { NodeName = host },
        };
        await sets.CreateAsync(
            new()
            {
                Metadata = metadata,
                Spec = new()
                {
                    Selector = new() { MatchLabels = labels },
                    Template = template,
                },
            },
            stage.Cancel
        );
        stage.Cleanups.Add("delete the StatefulSet", () =>
            sets.DeleteAsync(stage.Sandbox.Namespace, metadata.Name, null, CancellationToken.None)
        );
        return $"{metadata.Name}-0";
    }
}
