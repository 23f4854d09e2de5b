using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.Logging;

/// <summary>Loggers that write klog's lines to standard error: <c>I1122 13:37:00.123456   4711 Storage] message</c>.</summary>
public static class KlogLoggerFactory
{
    /// <param name="verbosity">Upstream's <c>--v</c>: below 4 information and worse, from 4 on debugging messages too.</param>
    public static ILoggerFactory Create(int verbosity)
    {
        var lowest =
            verbosity >= 6 ? LogLevel.Trace
            : verbosity >= 4 ? LogLevel.Debug
            : LogLevel.Information;
        return LoggerFactory.Create(builder =>
            builder
                .SetMinimumLevel(lowest)
                .AddFilter("Microsoft", verbosity >= 6 ? LogLevel.Debug : LogLevel.Warning)
                .AddFilter("System", LogLevel.Warning)
                .AddFilter("Grpc", LogLevel.Warning)
                .AddProvider(new Provider(TimeProvider.System))
        );
    }

    private sealed class Provider(TimeProvider time) : ILoggerProvider
    {
        private readonly Lock _gate = new();

        public ILogger CreateLogger(string categoryName) => new Klog(this, categoryName[(categoryName.LastIndexOf('.') + 1)..]);

        public void Write(LogLevel level, string category, string message, Exception? exception)
        {
            var letter = level switch
            {
                >= LogLevel.Critical => 'F',
                LogLevel.Error => 'E',
                LogLevel.Warning => 'W',
                _ => 'I',
            };
            var line = new StringBuilder(128)
                .Append(letter)
                .Append(time.GetUtcNow().ToString("MMdd HH:mm:ss.ffffff", CultureInfo.InvariantCulture))
                .Append(CultureInfo.InvariantCulture, $" {Environment.ProcessId, 7} {category}] ");
            Append(line, message);
            if (exception is not null)
                Append(line.Append(": "), level >= LogLevel.Error ? exception.ToString() : exception.Message);
            line.Append('\n');
            // One write per line, so that lines from different threads never interleave.
            lock (_gate)
                Console.Error.Write(line.ToString());
        }

        /// <summary>
        /// Much logged text comes from clients. Its lines are indented so that they cannot pass for log entries, and terminal control
        /// characters are escaped.
        /// </summary>
        private static void Append(StringBuilder line, string text)
        {
            foreach (var c in text)
            {
                if (c == '\n')
                    line.Append("\n\t");
                else if (char.IsControl(c) && c != '\t')
                    line.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
                else
                    line.Append(c);
            }
        }

        public void Dispose() { }
    }

    private sealed class Klog(Provider provider, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => provider.Write(logLevel, category, formatter(state, exception), exception);
    }
}
