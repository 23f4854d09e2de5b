using System.Net;
using Ballast.ApiServer.Handlers;

namespace Ballast.TestClusters;

/// <summary>A fault that waits for requests. It ends when it has happened as often as was asked, or when it is disposed of.</summary>
public sealed class Fault : IDisposable
{
    private readonly Func<ApiRequest, bool> _matches;
    private readonly TaskCompletionSource _happened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new(); // guards the fields below
    private int _left;
    private int _count;
    private bool _isDisposed;

    internal Fault(Func<ApiRequest, bool> matches, int times, HttpStatusCode? status)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(times);
        _matches = matches;
        _left = times;
        Status = status;
    }

    /// <summary>How many requests it has met so far.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Completes when it has met its first request.</summary>
    public Task Happened => _happened.Task;

    /// <summary>The answer in place of serving the request; null to serve it and lose the answer.</summary>
    internal HttpStatusCode? Status { get; }

    /// <summary>Lets all further requests pass.</summary>
    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
    }

    internal bool TryTake(ApiRequest request)
    {
        lock (_gate)
        {
            if (_isDisposed || _left == 0 || !_matches(request))
                return false;
            _left--;
            return true;
        }
    }

    internal void GiveBack()
    {
        lock (_gate)
            _left++;
    }

    internal void Record()
    {
        Interlocked.Increment(ref _count);
        _happened.TrySetResult();
    }
}
