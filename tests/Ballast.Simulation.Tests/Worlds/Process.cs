using Microsoft.Extensions.Logging;

namespace Ballast.Simulation.Tests.Worlds;

/// <summary>
/// A process, and its clock. Its code runs only when a timer or a message wakes it, and all of those pass through <see cref="Do"/>. So it
/// is frozen by holding them back, and killed by dropping them.
/// </summary>
internal sealed class Process(Host host, string service) : TimeProvider
{
    private static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly World _world = host.World;

    public World World => _world;

    public Host Host => host;

    public string Service => service;

    public bool HasEnded { get; private set; }

    public double FrozenUntil { get; set; }

    /// <summary>A starved one counts as running.</summary>
    public bool Runs => !HasEnded && _world.Now >= FrozenUntil && host.KernelRuns;

    /// <summary>What accepts its connections. Null until it listens.</summary>
    public object? Listener { get; set; }

    public ILoggerFactory Logs => field ??= _world.Trace.For($"{this}");

    public ILogger Log => Logs.CreateLogger(service);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public event Action? Ended;

    public override long GetTimestamp() => (long)((_world.ReadClock() * host.Rate + host.MonotonicOffset) * TimeSpan.TicksPerSecond);

    public override DateTimeOffset GetUtcNow() => Epoch.AddSeconds(_world.ReadClock() + host.WallOffset);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>What has piled up during a freeze comes in any order.</summary>
    public void Do(Action step)
    {
        if (HasEnded)
            return;
        if (Math.Max(FrozenUntil, host.RunsAt) - _world.Now is > 0 and var wait)
            DoAfter(wait + _world.Between(0, 0.001), step);
        else
            step();
    }

    public void DoAfter(double seconds, Action step) => _world.After(seconds, () => Do(step));

    public void Every(double seconds, Action step) =>
        CreateTimer(_ => step(), null, TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(seconds));

    /// <summary>Unlike a timer, it is exact.</summary>
    public Task AfterAsync(double seconds)
    {
        var over = new TaskCompletionSource();
        DoAfter(seconds, over.SetResult);
        return over.Task;
    }

    public Task DelayAsync(double seconds, CancellationToken cancel = default) => Task.Delay(TimeSpan.FromSeconds(seconds), this, cancel);

    /// <summary>The process exits when this work ends. No work may throw.</summary>
    public async void RunMain(Task work)
    {
        await ObserveAsync(work);
        _world.Trace.Add($"{this}", "exits");
        End(downtime: _world.Between(0.5, 3));
    }

    /// <summary>For work that nobody waits for. It may be cancelled, but must not throw.</summary>
    public async Task ObserveAsync(Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (work.Exception is { InnerException: var failure })
            _world.Fail($"{this} has thrown {failure}");
    }

    /// <param name="downtime">Until its host starts it again.</param>
    public void End(double downtime)
    {
        if (HasEnded)
            return;
        HasEnded = true;
        host.Ended(this, downtime);
        Ended?.Invoke();
    }

    public override string ToString() => $"{host}/{service}";

    private sealed class Timer(Process process, TimerCallback callback, object? state) : ITimer
    {
        private int _version;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (!_isDisposed && dueTime != Timeout.InfiniteTimeSpan)
                process._world.After(dueTime.TotalSeconds / process.Host.Rate + process._world.Between(0, 0.002), Due);
            return !_isDisposed;

            void Due()
            {
                if (version == _version)
                    process.Do(Fire);
            }

            void Fire()
            {
                if (version != _version)
                    return;
                if (period > TimeSpan.Zero)
                    Change(period, period);
                callback(state);
            }
        }

        public void Dispose() => (_isDisposed, _version) = (true, _version + 1);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
