using System.CommandLine;
using Ballast.Admin.EtcdQuorum;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd defrag</c>.</summary>
internal static class DefragCommand
{
    public static Command Create()
    {
        var command = new Command("defrag", "Reclaim free space, one member at a time, the leader last.").WithExamples(
            "ballast etcd defrag"
        );
        var cluster = new HostSetSelection(command);
        return command.OnEtcd(cluster, (etcd, _, cancel) =>
            new EtcdUpkeep(etcd, TimeProvider.System).DefragmentAsync(new ConsoleSteps(TimeProvider.System), cancel)
        );
    }
}
