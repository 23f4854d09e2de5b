using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

/// <summary>With three or more of them, and half of all nodes, it also looks like a control plane that has gone deaf.</summary>
internal sealed class KubeletsNotStarted()
    : Scenario(
        "kubelets-not-started",
        "All workers but one lose power and boot, but their kubelets do not start. Their pods leave the Services."
    )
{
    private static readonly Limit Served = Measure.Until("application served", "no request went to a dead pod any more").AtMost(75);

    internal override IReadOnlyList<Limit> Limits => [Served, NothingFails, LeadersStay, Measure.Recovery.AtMost(90)];

    internal override async Task PlayAsync(Stage stage)
    {
        _ = stage.Up; // On machines it would end nearly all of the users' pods.
        stage.RequireHostsThatVanish();
        var survivor = stage.Pick(await stage.ApplicationHostsAsync());
        var application = stage.Target.Application!;
        var victims = stage.Target.Workers.Except([survivor]).ToList();

        await stage.PowerOffAsync(victims);
        foreach (var host in victims)
            await stage.Hosts.BootWithoutDaemonsAsync(host);
        await stage.ExpectAsync(Served, async cancel =>
            (await application.ReadyPodsAsync(cancel)).All(pod => pod.Spec.NodeName == survivor)
            && (!application.Answers || await application.AnswersSteadilyAsync(null, cancel))
        );
        await stage.HoldAsync(seconds: 1);
    }
}
