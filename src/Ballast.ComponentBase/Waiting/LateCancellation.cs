namespace Ballast.ComponentBase.Waiting;

/// <summary>For work that leaks something if it is cut short: once begun, it is cancelled only a grace period after its caller.</summary>
public sealed class LateCancellation : IDisposable
{
    private readonly CancellationTokenSource _late;
    private readonly CancellationTokenRegistration _registration;

    /// <exception cref="OperationCanceledException">It is cancelled already, so nothing is to be started.</exception>
    public LateCancellation(TimeSpan grace, TimeProvider time, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        _late = new(Timeout.InfiniteTimeSpan, time);
        _registration = cancel.Register(() => _late.CancelAfter(grace));
    }

    public CancellationToken Token => _late.Token;

    public void Dispose()
    {
        _registration.Dispose();
        _late.Dispose();
    }
}
