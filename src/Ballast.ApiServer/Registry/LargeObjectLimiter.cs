using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Sharing;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// The cost of an object grows with its size, so a few large ones could occupy every core and starve leases and <c>/readyz</c>. Large
/// objects are therefore queued, fairly across namespaces.
/// </summary>
/// <param name="permitLimit">How many are processed concurrently.</param>
public sealed class LargeObjectLimiter(int permitLimit)
{
    /// <summary>Bytes of JSON. Smaller objects take only milliseconds.</summary>
    public const int LargeFrom = 16 * 1024;

    /// <summary>Queued requests per namespace. Limited because other namespaces need in-flight slots too.</summary>
    public const int QueueLimit = 50;

    private readonly Lock _lock = new(); // guards everything below
    private readonly FairQueue<Permit> _waiting = new(new(permit => permit.Namespace, permitLimit));
    private int _acquired;

    /// <summary>A request's permit, not acquired yet.</summary>
    public Permit CreatePermit(string ns) => new(this, ns);

    private void Enter(Permit permit)
    {
        lock (_lock)
        {
            if (_waiting.CountWith(permit) >= QueueLimit)
                throw StatusException.TooManyRequests("Too many requests with large objects, please try again later.", 1);
            _waiting.Add(permit);
            BeginNext();
        }
    }

    private void Leave(Permit permit)
    {
        lock (_lock)
        {
            _waiting.Finish(permit);
            _acquired--;
            BeginNext();
        }
    }

    private void BeginNext()
    {
        while (_acquired < permitLimit && _waiting.TryTake(out var next))
        {
            if (next.TryBegin())
                _acquired++;
            else
                _waiting.Finish(next); // its request has ended
        }
    }

    /// <summary>One request's permit; not for concurrent use. Disposing releases it, and it can be acquired again.</summary>
    public sealed class Permit(LargeObjectLimiter limiter, string ns) : IDisposable
    {
        private TaskCompletionSource? _begin;

        internal string Namespace => ns;

        /// <summary>Waits for the permit if an object of <paramref name="bytes"/> is large and the request does not have it yet.</summary>
        /// <exception cref="StatusException">TooManyRequests: the namespace's queue is full.</exception>
        public async Task AcquireAsync(int bytes, CancellationToken cancel)
        {
            if (bytes < LargeFrom || _begin is not null)
                return;
            var begin = _begin = new(TaskCreationOptions.RunContinuationsAsynchronously);
            limiter.Enter(this);
            using (cancel.UnsafeRegister(static begin => ((TaskCompletionSource)begin!).TrySetCanceled(), begin))
                await begin.Task;
        }

        /// <summary>Also called before the request blocks on etcd or on a slow client.</summary>
        public void Dispose()
        {
            var begin = _begin;
            if (begin is null || begin.TrySetCanceled() || begin.Task.IsCanceled)
                return; // not acquired, or abandoned: the queue then skips it
            _begin = null;
            limiter.Leave(this);
        }

        /// <summary>Releases the permit until <paramref name="answer"/> completes.</summary>
        public async Task<T> ReleaseUntilAsync<T>(Task<T> answer, CancellationToken cancel)
        {
            var wasAcquired = _begin is not null;
            Dispose();
            var result = await answer;
            if (wasAcquired)
                await AcquireAsync(LargeFrom, cancel);
            return result;
        }

        internal bool TryBegin() => _begin!.TrySetResult();
    }
}
