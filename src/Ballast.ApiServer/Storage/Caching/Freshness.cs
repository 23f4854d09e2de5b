namespace Ballast.ApiServer.Storage.Caching;

/// <summary>Limits how old the roles, policies and webhooks may be that a server decides by. Safe for concurrent use.</summary>
/// <remarks>
/// A server is frozen for a minute, and meanwhile a role is revoked. When it wakes, it can reach etcd, but its caches still have the role.
/// So each request that needs etcd looks at how long ago the caches were last known to be current:
/// <code>
/// under 2 s    it goes on
/// 2 to 15 s    it starts a check in the background, and goes on
/// over 15 s    it waits for a check
/// </code>
/// Watches and reads from the cache do not, because they must work while etcd has no quorum.
/// </remarks>
/// <param name="catchUp">True once everything that was written before its call has been read. It does not throw.</param>
internal sealed class Freshness(Func<Task<bool>> catchUp, TimeProvider time)
{
    /// <summary>Longer than it takes to replace a stalled watch, so that one does not hold up the leaders' leases.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan CheckAfter = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task<bool>? _check;

    /// <summary>When the last successful check began.</summary>
    private long _currentAt = time.GetTimestamp();

    /// <summary>Waits only if the server is too far behind. False if it cannot catch up.</summary>
    public async ValueTask<bool> EnsureAsync(CancellationToken cancel)
    {
        // The age is counted up to the request's arrival. So a check that began after that is enough, however long it takes.
        var arrived = time.GetTimestamp();
        while (true)
        {
            var age = time.GetElapsedTime(Volatile.Read(ref _currentAt), arrived);
            if (age < CheckAfter)
                return true;

            var check = JoinOrStartCheck();
            if (age < MaxAge)
                return true;
            if (!await check.WaitAsync(cancel))
                return false;

            // That check may have begun before the freeze, and then proves nothing. Look at the age again.
        }
    }

    private Task<bool> JoinOrStartCheck()
    {
        lock (_gate)
        {
            if (_check is null || _check.IsCompleted)
                _check = Task.Run(CheckAsync);
            return _check;
        }
    }

    private async Task<bool> CheckAsync()
    {
        var started = time.GetTimestamp();
        if (!await catchUp())
            return false;
        Volatile.Write(ref _currentAt, started);
        return true;
    }
}
