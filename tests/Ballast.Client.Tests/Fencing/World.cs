namespace Ballast.Client.Tests.Fencing;

/// <summary>Simulated time, and a network whose links fail in each direction apart. One thread; a seed decides everything.</summary>
internal sealed class World(int seed)
{
    private readonly PriorityQueue<Action, (double At, long Order)> _due = new();
    private long _order;

    public Random Random { get; } = new(seed);

    /// <summary>In seconds.</summary>
    public double Now { get; private set; }

    /// <summary>By how much a clock may run fast or slow.</summary>
    public double Drift { get; init; }

    /// <summary>The share of messages that take up to half a minute.</summary>
    public double Late { get; set; }

    public HashSet<(string From, string To)> Cut { get; } = [];

    public double Between(double least, double most) => least + Random.NextDouble() * (most - least);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public void After(double seconds, Action action) => _due.Enqueue(action, (Now + seconds, _order++));

    public void Every(double seconds, Action action) => After(seconds, () =>
        {
            action();
            Every(seconds, action);
        });

    public void Run(double seconds)
    {
        var end = Now + seconds;
        while (_due.TryPeek(out _, out var next) && next.At <= end)
        {
            Now = next.At;
            _due.Dequeue()();
        }
        Now = end;
    }

    /// <summary>A request and its answer. Either may be lost or late, and the answer waits while its process is frozen.</summary>
    public void Call<T>(Process from, string to, Func<T> serve, Action<T> answered) => Send(from.Host, to, () =>
        {
            var answer = serve();
            Send(to, from.Host, () => from.Do(() => answered(answer)));
        });

    private void Send(string from, string to, Action deliver)
    {
        if (!Cut.Contains((from, to)))
            After(Chance(Late) ? Between(0, 30) : Between(0, 0.05), deliver);
    }
}

/// <summary>A process on a host, and its monotonic clock.</summary>
internal sealed class Process(World world, string host) : TimeProvider
{
    private readonly double _rate = 1 + (world.Chance(0.5) ? world.Drift : -world.Drift);
    private readonly double _offset = world.Between(0, 1e6);

    public string Host => host;

    public bool HasEnded { get; set; }

    public double FrozenUntil { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => (long)((world.Now * _rate + _offset) * TimeSpan.TicksPerSecond);

    /// <summary>How long a timeout of its host really takes.</summary>
    public double Real(TimeSpan span) => span.TotalSeconds / _rate;

    public void Do(Action step)
    {
        if (HasEnded)
            return;
        if (world.Now < FrozenUntil)
            world.After(FrozenUntil - world.Now + 0.001, () => Do(step));
        else
            step();
    }

    public void Every(double seconds, Action step) => world.After(seconds, () => Do(() =>
            {
                step();
                Every(seconds, step);
            }));
}
