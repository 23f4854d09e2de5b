using System.Reflection;
using Ballast.Simulation.Tests.Networking;
using Ballast.Testing.Files;

namespace Ballast.Simulation.Tests.Worlds;

/// <summary>
/// Simulated time, in seconds, and hosts on a network. A seed decides everything. See docs/internals/simulation.md.
/// </summary>
/// <remarks>
/// This process's thread pool has one thread, and the next event comes only when the pool has nothing left to do. So whatever an event
/// sets off, also through <c>Task.Run</c> or <c>ConfigureAwait(false)</c>, runs in a fixed order and takes no time.
/// </remarks>
internal sealed class World : Dice, IDisposable
{
    /// <summary>Reading the clock takes this long, or a loop that waits for less than a timer's millisecond would never end.</summary>
    private const double Reading = 1e-6;

    private readonly PriorityQueue<Action, (double At, long Order)> _due = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly List<Host> _hosts = [];
    private long _order;
    private string? _violation;
    private DirectoryInfo? _folder;

    public World(int seed, TextWriter? log = null)
        : base(seed)
    {
        ThreadPool.GetMaxThreads(out var workers, out _);
        if (workers != 1 || !Thread.CurrentThread.IsThreadPoolThread || SynchronizationContext.Current is not null)
            throw new InvalidOperationException("a simulation must run on the only thread of the pool, without a SynchronizationContext");
        (FaultSeed, Trace, Network) = (Random.Next(), new(this, log), new(this));
        SeedSharedRandom();
    }

    public int FaultSeed { get; }

    public Trace Trace { get; }

    public Network Network { get; }

    public IReadOnlyList<Host> Hosts => _hosts;

    public double Now { get; private set; }

    /// <summary>By how much a host's clock runs fast or slow.</summary>
    public double Drift { get; init; }

    /// <summary>How all hosts are equally slow, while nothing else is wrong; null at other times.</summary>
    public string? Calm { get; set; }

    /// <summary>For what the code under test keeps in files.</summary>
    public string Folder => (_folder ??= DataFolder.Create("ballast-simulation-")).FullName;

    public Host AddHost(string name)
    {
        _hosts.Add(new(this, name, _hosts.Count));
        return _hosts[^1];
    }

    public double ReadClock()
    {
        RequireOwnThread();
        return Now += Reading;
    }

    public void After(double seconds, Action action)
    {
        RequireOwnThread();
        _due.Enqueue(action, (Now + seconds, _order++));
    }

    public void Every(double seconds, Action action)
    {
        Action repeat = null!;
        After(
            seconds,
            repeat = () =>
            {
                action();
                After(seconds, repeat);
            }
        );
    }

    /// <summary>Ends the run after this event. It does not throw, because the code under test might catch that.</summary>
    public void Fail(string violation) => _violation ??= violation;

    /// <summary>Notes something that costs users, such as a takeover or an ejection. It must not happen while all are slow.</summary>
    public void Moved(string what)
    {
        Trace.Add("moved", what);
        if (Calm is not null)
            Fail($"not calm: {what}, while {Calm}");
    }

    /// <exception cref="ViolationException">A check has failed.</exception>
    public Task RunAsync(double seconds) => RunUntilAsync(() => false, seconds);

    /// <returns>False if the condition has not come true in that time.</returns>
    /// <exception cref="ViolationException">A check has failed.</exception>
    public async Task<bool> RunUntilAsync(Func<bool> condition, double seconds)
    {
        for (var end = Now + seconds; ; )
        {
            while (ThreadPool.PendingWorkItemCount > 0)
                await Task.Yield();
            if (_violation is not null)
                throw new ViolationException(_violation);
            if (condition())
                return true;
            if (!_due.TryPeek(out _, out var next) || next.At > end)
            {
                Now = Math.Max(Now, end);
                return false;
            }
            Now = Math.Max(Now, next.At);
            _due.Dequeue()();
        }
    }

    public void Dispose() => _folder?.Delete(recursive: true);

    private void RequireOwnThread()
    {
        if (Environment.CurrentManagedThreadId != _thread)
            Fail($"a call from another thread: {Environment.StackTrace}");
    }

    /// <summary>Each thread has its own state of <see cref="Random.Shared"/>, and .NET offers no way to set it.</summary>
    private void SeedSharedRandom()
    {
        _ = Random.Shared.Next();
        var state = Random.Shared.GetType().GetField("t_random", BindingFlags.NonPublic | BindingFlags.Static)!.GetValue(null)!;
        foreach (var word in (string[])["_s0", "_s1", "_s2", "_s3"])
            state.GetType().GetField(word, BindingFlags.NonPublic | BindingFlags.Instance)!.SetValue(state, (ulong)Random.NextInt64());
    }
}

/// <summary>Something has happened that never may.</summary>
internal sealed class ViolationException(string message) : Exception(message);
