using System.CommandLine;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Upgrades;

namespace Ballast.Commands.Upgrade;

/// <summary><c>ballast upgrade node</c>.</summary>
internal static class UpgradeNodeCommand
{
    public static Command Create()
    {
        var command = new Command("node", "Upgrade this host, once apply has run on the first control plane.").WithExamples(
            "ballast upgrade node",
            "/opt/ballast-0.2.0/ballast upgrade node"
        );
        var root = HostSelection.RootOption();
        command.Options.Add(root);
        command.OnRun(
            async (result, cancel) =>
            {
                var machine = new HostPaths(Path.GetFullPath(result.GetValue(root)!));
                var upgrade = new ClusterUpgrade(
                    new MachineHostSet(machine, QuickBuild.ProgramFor(machine), TimeProvider.System),
                    QuickBuild.ProgramFor(machine),
                    new ConsoleSteps(TimeProvider.System),
                    TimeProvider.System
                );
                var changed = machine.IsExternalEtcd
                    ? await new EtcdHostUpgrade(
                        machine,
                        QuickBuild.ProgramFor(machine),
                        new ConsoleSteps(TimeProvider.System),
                        TimeProvider.System
                    ).RunAsync(cancel)
                    : (await upgrade.FollowAsync(cancel)).Count > 0;
                Console.WriteLine(changed ? "This host is upgraded and healthy." : "This host is up to date: nothing was changed.");
                return 0;
            }
        );
        return command;
    }
}
