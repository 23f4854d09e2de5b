using Ballast.Admin.Setup;
using Ballast.Client.Fencing;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;
using Ballast.Drills.Workloads;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

/// <param name="fault">Ends the scenario's name.</param>
/// <param name="suffers">What the node does, for the description.</param>
internal sealed class WriterFenced(string fault, string suffers, Func<Stage, string, Task> inject)
    : Scenario(
        $"writer-{fault}",
        $"A StatefulSet writes to a shared file while its node {suffers}. It goes on elsewhere, and there are never two writers."
    )
{
    private static readonly Limit Moved = Measure.Until("writer moved", "the StatefulSet wrote from another node").AtMost(30);

    public static IEnumerable<WriterFenced> Each =>
        [
            new("killed", "loses power", (stage, host) => stage.PowerOffAsync(host)),
            new("frozen", "hangs", FreezeAsync),
            new("cut-off", "is cut off", (stage, host) => stage.ImpairAsync(host, "is cut off", new() { IsMute = true, IsDeaf = true })),
            new("mute", "cannot send", (stage, host) => stage.ImpairAsync(host, "cannot send", new() { IsMute = true })),
            new("deaf", "cannot receive", (stage, host) => stage.ImpairAsync(host, "cannot receive", new() { IsDeaf = true })),
        ];

    internal override IReadOnlyList<Limit> Limits => [Moved, NothingFails, LeadersStay, Measure.Recovery.AtMost(60)];

    internal override async Task PlayAsync(Stage stage)
    {
        await RequireFencingAsync(stage);
        var file = new SharedFile(stage.Target.Api, stage.Sandbox);
        stage.Cleanups.Add("delete the StatefulSet and its volume", file.DeleteAsync);
        await file.CreateAsync(stage.Target.Application!.Pod, stage.Cancel);
        await stage.UntilAsync("the StatefulSet writes", () => file.Turns().Count > 0);
        var pod = (await file.PodAsync(stage.Cancel))!;
        var host = pod.Spec.NodeName;
        await UntilNodeAsync($"{host} has promised to stop it", node => FencingPromise.Of(node)?.Pods.Contains(pod.Uid()) == true);

        stage.Target.Application.Avoid([host]);
        stage.Repairs.Add($"start {host}, if its watchdog has ended it", () => stage.Hosts.StartAsync(host));
        await inject(stage, host);
        await stage.ExpectAsync(Moved, () => file.Turns().Count > 1);
        await stage.PauseAsync(2);
        RequireOneWriter(file);

        await stage.HoldAsync(seconds: 1);
        await stage.RepairAsync();
        await UntilNodeAsync($"{host} is back in service", node => FencingMarks.FenceOf(node) is null);
        await stage.PauseAsync(2);
        RequireOneWriter(file);

        Task UntilNodeAsync(string what, Func<V1Node, bool> holds) =>
            stage.UntilAsync(what, async cancel => holds(await stage.Target.Api.Resources<V1Node>().GetAsync(null, host, cancel)));
    }

    private static async Task RequireFencingAsync(Stage stage)
    {
        _ = (stage.Up, await stage.ApplicationHostsAsync());
        stage.RequireHostsThatVanish();
        Stage.Require(stage.Target.Application!.Answers, "it needs containers");
        var cluster = await ClusterObjects.ConfigurationAsync(stage.Target.Api, stage.Cancel);
        Stage.Require(cluster.Fencing?.UsesWatchdogs == true, "it needs fencing: true in the cluster's configuration");
    }

    private static async Task FreezeAsync(Stage stage, string host)
    {
        stage.Fault($"freeze {host}");
        stage.Repairs.Add($"resume {host}", () => stage.Hosts.HealAsync(host));
        await stage.Hosts.FreezeAsync(host);
        stage.Struck();
    }

    private static void RequireOneWriter(SharedFile file)
    {
        if (file.Turns() is var turns && turns.Distinct().Count() < turns.Count)
            throw new BreachException(
                new("one writer", "two pods wrote to the file at the same time", [.. turns.Take(6).Select(pod => $"pod {pod} writes")])
            );
    }
}
