using System.CommandLine;
using Ballast.Admin.EtcdQuorum;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd compact</c>.</summary>
internal static class CompactCommand
{
    public static Command Create()
    {
        var command = new Command("compact", "Discard old revisions. Clients that watch from one get 410 and list again.").WithExamples(
            "ballast etcd compact",
            "ballast etcd compact --revision 12000"
        );
        var cluster = new HostSetSelection(command);
        var revision = new Option<long?>("--revision")
        {
            Description = "Discard what is older than this revision. Default: the current one.",
            HelpName = "N",
        };
        command.Options.Add(revision);
        return command.OnEtcd(cluster, async (etcd, result, cancel) =>
            Console.WriteLine(
                "Compacted to revision "
                    + $"{await new EtcdUpkeep(etcd, TimeProvider.System).CompactAsync(result.GetValue(revision), cancel)}. "
                    + $"To free the disk space: ballast etcd defrag{cluster.Flags(result)}"
            )
        );
    }
}
