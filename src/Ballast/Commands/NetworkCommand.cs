using System.CommandLine;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;

namespace Ballast.Commands;

/// <summary><c>ballast network install|uninstall</c>.</summary>
internal static class NetworkCommand
{
    public static Command Create() =>
        new Command("network", "Give a node that joined with kubeadm its pod network, Services and DNS.")
        {
            Install(),
            Uninstall(),
        }.WithExamples("ballast network install");

    private static Command Install()
    {
        var command = new Command("install", "Run kube-proxy beside this node's kubelet, or bring it to this build.").WithExamples(
            "ballast network install      # after kubeadm join"
        );
        var root = HostSelection.RootOption();
        var wait = InitCommand.WaitOption();
        command.Options.Add(root);
        command.Options.Add(wait);
        command.OnRun(
            async (result, cancel) =>
            {
                var node = await NetworkOf(result.GetValue(root)!).InstallAsync(InitCommand.Timeout(result, wait), cancel);
                Console.WriteLine($"{node} has its network. Check on a control plane: ballast status");
                return 0;
            }
        );
        return command;
    }

    private static Command Uninstall()
    {
        var command = new Command("uninstall", "Remove that kube-proxy, its rules and routes, and the CNI configuration.").WithExamples(
            "ballast network uninstall      # after kubeadm reset"
        );
        var root = HostSelection.RootOption();
        command.Options.Add(root);
        command.OnRun(
            async (result, cancel) =>
            {
                var wasInstalled = await NetworkOf(result.GetValue(root)!).UninstallAsync(cancel);
                Console.WriteLine(wasInstalled ? "The network is removed." : "The network is not installed here: nothing to do.");
                return 0;
            }
        );
        return command;
    }

    private static KubeadmNodeNetwork NetworkOf(string root) =>
        new(
            new HostPaths(Path.GetFullPath(root)),
            QuickBuild.ProgramFor(new(Path.GetFullPath(root))),
            new ConsoleSteps(TimeProvider.System),
            TimeProvider.System
        );
}
