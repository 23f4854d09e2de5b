using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>
/// Finds a safe moment to remove a member that does not answer. The leader keeps writing to it on two streams, one for entries and one for
/// heartbeats. When a socket's buffer is full, that write hangs until it times out. A removal waits for the write, and holds up all of
/// the leader's other messages meanwhile.
/// </summary>
public sealed class UnresponsiveMember(EtcdClient etcd, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>etcd's write timeout is 5 s, and closing a TLS connection writes again.</summary>
    private static readonly TimeSpan LongestHang = TimeSpan.FromSeconds(15);

    /// <summary>Returns within about 45 s, and at once if the member is healthy or has never started.</summary>
    /// <param name="which">Its name, id or peer URL.</param>
    /// <exception cref="ClusterException">There is no such member.</exception>
    public async Task WaitUntilRemovableAsync(string which, CancellationToken cancel)
    {
        var members = await new EtcdMembership(etcd, time).AfterElectionAsync(cancel);
        var member = EtcdMembership.Find(members, which);
        if (member.Healthy || member.Name.Length == 0 || members.FirstOrDefault(m => m.Leader) is not { } leader)
            return;
        steps.Warn($"{member.Called} does not answer: waiting up to 45 s, so that its removal does not stall etcd's leader");
        await WaitOutHangsAsync(BytesSentAsync, time, cancel);

        async Task<double> BytesSentAsync() =>
            (await etcd.Maintenance.PeersAsync(new(leader.ClientUrl), cancel)).GetValueOrDefault(EtcdMembership.IdOf(member)).BytesSent;
    }

    /// <summary>
    /// Once the traffic has stopped for longer than a write can hang, etcd has given up. On a quiet cluster heartbeats take minutes to fill
    /// their buffer, so it is enough that they still flow after the entries have had time to fill theirs.
    /// </summary>
    internal static async Task WaitOutHangsAsync(Func<Task<double>> bytesSent, TimeProvider time, CancellationToken cancel)
    {
        var sent = await bytesSent();
        var grew = false;
        var start = time.GetTimestamp();
        var flowed = start;
        while (time.GetElapsedTime(flowed) < LongestHang && time.GetElapsedTime(start, flowed) < 2 * LongestHang)
        {
            await Task.Delay(PollEvery, time, cancel);
            var total = await bytesSent();
            // Twice in a row, because an idle stream sends a keep-alive every 1.7 s even while the other one hangs.
            if (grew && total > sent)
                flowed = time.GetTimestamp();
            (sent, grew) = (total, total > sent);
        }
    }
}
