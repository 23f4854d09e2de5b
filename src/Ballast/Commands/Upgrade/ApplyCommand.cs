using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Upgrades;

namespace Ballast.Commands.Upgrade;

/// <summary><c>ballast upgrade apply</c>.</summary>
internal static class ApplyCommand
{
    public static Command Create()
    {
        var command = new Command(
            "apply",
            "Drain, upgrade and check one host after the other. The first failure is undone and stops the upgrade. Run it again to "
                + "continue."
        ).WithExamples(
            "ballast upgrade apply",
            "ballast upgrade apply --yes --extra-arg kube-apiserver:v=2",
            "ballast upgrade apply --kubernetes-version 1.37",
            "ballast upgrade apply --config kubeadm.yaml"
        );
        var scope = new HostSetSelection(command);
        var configuration = new ConfigurationOptions(command);
        var yes = new Option<bool>("-y", "--yes") { Description = "Do not ask." };
        command.Options.Add(yes);
        command.OnRun(
            async (result, cancel) =>
            {
                var change = configuration.Of(result);
                var hostSet = scope.Of(result);
                var upgrade = new ClusterUpgrade(
                    hostSet,
                    QuickBuild.ProgramFor(hostSet.Hosts[0].Host.Paths),
                    new ConsoleSteps(TimeProvider.System),
                    TimeProvider.System
                );
                if (!result.GetValue(yes))
                    Confirm(await upgrade.PlanAsync(change, cancel));
                var outcome = await upgrade.ApplyAsync(change, cancel);
                Console.WriteLine(Text(outcome));
                Output.WriteLines(
                    hostSet.Elsewhere("Now run on each other control plane, one by one, then on each worker: ballast upgrade node")
                );
                return 0;
            }
        );
        return command;
    }

    private static string Text(UpgradeOutcome outcome) =>
        outcome.Hosts.Count > 0 ? $"Upgraded and healthy: {string.Join(", ", outcome.Hosts)}."
        : outcome.Configuration ? "The cluster's configuration is upgraded."
        : "Everything is up to date here: nothing was changed on any host.";

    private static void Confirm(IReadOnlyList<ComponentChange> plan)
    {
        foreach (var change in plan.Where(c => c.IsNeeded))
            Console.WriteLine(
                $"  {change.Component}@{change.Host}: {string.Join("; ", change.Changes.DefaultIfEmpty($"{change.Current} → {change.Target}"))}"
            );
        if (!plan.Any(c => c.IsNeeded))
            return;
        if (!Prompt.Confirm("Upgrade these hosts, one at a time?"))
            throw new ClusterException("the upgrade was not confirmed: nothing was changed", 2) { Hint = "ballast upgrade apply --yes" };
    }
}
