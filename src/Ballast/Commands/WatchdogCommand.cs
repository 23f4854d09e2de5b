using System.CommandLine;
using Ballast.Admin;
using Ballast.Laboratory.Faults;

namespace Ballast.Commands;

/// <summary><c>ballast watchdog</c>: what the kubelet of a host of <c>up</c> starts for fencing.</summary>
internal static class WatchdogCommand
{
    public static Command Create()
    {
        var command = new Command("watchdog", "End a host of up when its kubelet misses the deadline of fencing.") { Hidden = true };
        var root = HostSelection.RootOption();
        command.Options.Add(root);
        command.OnRun(
            async (result, cancel) =>
            {
                var folder = Path.GetFullPath(result.GetValue(root)!);
                if (folder == "/" || !Directory.Exists(Path.Combine(folder, "run/ballast/fencing")))
                    throw new ClusterException("only the kubelet of a host of up starts this command: a machine has its own watchdog", 2);
                await new HostWatchdog(folder, TimeProvider.System).RunAsync(cancel);
                return 0;
            }
        );
        return command.WithExamples("ballast watchdog --root-dir /var/lib/ballast/ballast/hosts/worker-1");
    }
}
