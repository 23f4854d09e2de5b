using Microsoft.Extensions.Logging;

namespace Ballast.Simulation.Tests.Worlds;

/// <summary>The faults of a run, and what its processes have logged.</summary>
/// <param name="log">Gets every line; null to keep only the last ones.</param>
internal sealed class Trace(World world, TextWriter? log)
{
    private const int Kept = 60;

    private readonly Queue<string> _last = [];

    public IEnumerable<string> Last => _last;

    /// <summary>Of when each line came, and from whom. The text has uids, which the seed does not decide.</summary>
    public ulong Digest { get; private set; }

    public void Add(string source, string text)
    {
        Digest = source.Aggregate(Digest ^ BitConverter.DoubleToUInt64Bits(world.Now), (hash, letter) => (hash ^ letter) * 1099511628211);
        var line = $"{world.Now, 9:0.000} {source}: {text}";
        log?.WriteLine(line);
        _last.Enqueue(line);
        if (_last.Count > Kept)
            _last.Dequeue();
    }

    public ILoggerFactory For(string source) => new Logs(world, source);

    private sealed class Logs(World world, string source) : ILoggerFactory, ILogger
    {
        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? exception, Func<TState, Exception?, string> format)
        {
            if (IsEnabled(level))
                world.Trace.Add(source, format(state, exception));
            // Components log the exception itself only if they did not expect it.
            if (exception is not null)
                world.Fail($"{source} has met {exception}");
        }

        public bool IsEnabled(LogLevel level) => level >= LogLevel.Information;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() { }
    }
}
