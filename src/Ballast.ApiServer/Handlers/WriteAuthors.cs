using Ballast.ApiServer.Authentication;
using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.Waiting;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// Decides which writes name their user in etcd, for <c>ballast history</c>. That is one more key in the transaction, so the cluster's own
/// writes do not, and a busy client's only at a rate that costs nothing.
/// </summary>
internal sealed class WriteAuthors(TimeProvider time)
{
    private const int PerSecond = 20;
    private const int Burst = 1000;
    private const int MaxLength = 256;

    private readonly LruCache<(string, bool), TokenBucket> _budgets = new(1024);

    /// <summary>Null to name nobody. Deletions have a budget of their own.</summary>
    public string? Of(UserInfo user, bool deletes)
    {
        if (user.IsComponent)
            return null;
        lock (_budgets)
            return _budgets.GetOrAdd((user.Name, deletes), _ => new(PerSecond, Burst, time)).TryTake()
                ? user.Name[..Math.Min(MaxLength, user.Name.Length)]
                : null;
    }
}
