using Ballast.Admin;
using Ballast.ComponentBase.Processes;

namespace Ballast.Backups;

/// <summary>
/// A member's data folder, made from a snapshot by etcd's own tool, for a cluster that did not exist before.
/// </summary>
public static class MemberData
{
    /// <param name="data">The folder to make; must not be there yet.</param>
    /// <param name="name">The member's name.</param>
    /// <param name="peerUrl">Where its peers will reach it.</param>
    /// <param name="members">All members' names and peer URLs, this one's included.</param>
    /// <param name="token">
    /// Distinguishes this cluster from every other with the same members: with the same snapshot, members and token the ids are the same.
    /// </param>
    /// <param name="cancel">Ends the tool, and leaves what it has written so far.</param>
    /// <param name="isScratch">The tool runs as a <see cref="ScratchProcess"/>.</param>
    /// <exception cref="ClusterException">There is no such tool, or it refuses, with its reason.</exception>
    public static async Task MakeAsync(
        string snapshot,
        string data,
        string name,
        string peerUrl,
        IEnumerable<(string Name, string PeerUrl)> members,
        string token,
        CancellationToken cancel,
        bool isScratch = false
    )
    {
        var tool = await RestoreTool.FindAsync(cancel);
        var restore = tool.Command(
            snapshot,
            $"--name={name}",
            $"--data-dir={data}",
            $"--initial-advertise-peer-urls={peerUrl}",
            $"--initial-cluster={string.Join(',', members.Select(m => $"{m.Name}={m.PeerUrl}"))}",
            $"--initial-cluster-token={token}"
        );
        // It takes as long as the snapshot is large.
        restore = restore with { Timeout = Timeout.InfiniteTimeSpan };
        var result = await (isScratch ? restore.AsExpendable() : restore).RunAsync(cancel);
        var program = Path.GetFileName(tool.Program);
        if (result.Failure is not { } failure)
            return;
        var message = $"{program} cannot restore {snapshot}: {failure}";
        throw isScratch ? ScratchProcess.Failure(program, result.ExitCode, result.Error, message) : new(message);
    }
}
