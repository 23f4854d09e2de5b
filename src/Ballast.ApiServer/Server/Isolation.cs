using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>
/// A server that has lost etcd while its peers have it sends its clients away: their watches would stay open, without events. It cannot
/// tell that from a lost quorum by itself. A load balancer can, and says so with <c>POST /goaway?ejected=true</c>. Safe for concurrent use.
/// </summary>
/// <param name="etcdUnavailableFor">For how long etcd has not answered this server. While it answers, no balancer is believed.</param>
/// <param name="sendAllAway">Ends all connections in order.</param>
internal sealed class Isolation(Func<TimeSpan> etcdUnavailableFor, Action sendAllAway, TimeProvider time, ILogger log)
{
    /// <summary>By then it has left the Service. The others may fail too, and then its cache is better than nothing.</summary>
    private static readonly TimeSpan Longest = 2 * KubernetesService.LeaseTtl;

    /// <summary>Less than a load balancer waits.</summary>
    private static readonly TimeSpan ShortestOutage = TimeSpan.FromSeconds(1);

    private Notice? _notice;

    public bool IsIsolated
    {
        get
        {
            if (Volatile.Read(ref _notice) is not { } notice)
                return false;

            // An outage that began after the notice is another one.
            var age = time.GetElapsedTime(notice.At);
            if (age < Longest && etcdUnavailableFor() > age)
                return true;
            if (Interlocked.CompareExchange(ref _notice, null, notice) == notice)
                log.LogInformation("No longer sending clients away");
            return false;
        }
    }

    /// <summary>A load balancer has found another server ready, and not this one.</summary>
    /// <returns>Whether it is isolated.</returns>
    public bool Ejected(string by)
    {
        var isBelieved = !IsIsolated && etcdUnavailableFor() >= ShortestOutage;
        if (isBelieved && Interlocked.CompareExchange(ref _notice, new Notice(time.GetTimestamp()), null) is null)
        {
            log.LogWarning("Sending all clients away: etcd does not answer here, and {User} reaches a server that is ready", by);
            sendAllAway();
        }
        return IsIsolated;
    }

    private sealed class Notice(long at)
    {
        public long At => at;
    }
}
