namespace Ballast.ComponentBase.Waiting;

/// <summary>Allows <paramref name="burst"/> at once, and <paramref name="perSecond"/> in the long run. Thread-safe.</summary>
public sealed class TokenBucket(double perSecond, int burst, TimeProvider time)
{
    private readonly Lock _lock = new();
    private double _taken;
    private long _updated = time.GetTimestamp();

    public bool TryTake()
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            _taken = Math.Max(0, _taken - (time.GetElapsedTime(_updated, now).TotalSeconds * perSecond));
            _updated = now;
            if (_taken + 1 > burst)
                return false;
            _taken++;
            return true;
        }
    }

    public async Task TakeAsync(CancellationToken cancel)
    {
        while (!TryTake())
            await Task.Delay(TimeSpan.FromSeconds(1 / perSecond), time, cancel);
    }
}
