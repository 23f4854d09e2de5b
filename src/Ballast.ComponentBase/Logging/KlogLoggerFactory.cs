using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.Logging;

/// <summary>Loggers that write klog's lines to standard error: <c>I1122 13:37:00.123456   4711 Storage] message</c>.</summary>
public static class KlogLoggerFactory
{
    /// <param name="verbosity">Upstream's <c>--v</c>: below 4 information and worse, from 4 on debugging messages too.</param>
    public static ILoggerFactory Create(int verbosity) => Create(verbosity, TimeProvider.System, line => Console.Error.Write(line + '\n'));

    /// <summary>Hands each entry to <paramref name="write"/>, one at a time.</summary>
    public static ILoggerFactory Create(int verbosity, TimeProvider time, Action<string> write) => new Factory(verbosity, time, write);

    // The framework's own factory builds a service container first, which slows down every start.
    private sealed class Factory(int verbosity, TimeProvider time, Action<string> write) : ILoggerFactory
    {
        private readonly Lock _gate = new();

        public ILogger CreateLogger(string categoryName) =>
            new Klog(this, categoryName[(categoryName.LastIndexOf('.') + 1)..], LowestLevel(categoryName));

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("Components log to standard error only.");

        private LogLevel LowestLevel(string category) =>
            (category.Split('.')[0], verbosity) switch
            {
                ("Microsoft", >= 6) => LogLevel.Debug,
                // At any other level it starts an Activity for each request, and gRPC and HTTP calls then start their own.
                _ when category == "Microsoft.AspNetCore.Hosting.Diagnostics" => LogLevel.None,
                // It logs a failure to start with its stack trace, and then throws it to the caller.
                _ when category == "Microsoft.Extensions.Hosting.Internal.Host" => LogLevel.None,
                ("Microsoft" or "System" or "Grpc", _) => LogLevel.Warning,
                (_, >= 6) => LogLevel.Trace,
                (_, >= 4) => LogLevel.Debug,
                _ => LogLevel.Information,
            };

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
            // One write per line, so that lines from different threads never interleave.
            lock (_gate)
                write(line.ToString());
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

    private sealed class Klog(Factory factory, string category, LogLevel lowest) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= lowest && logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                factory.Write(logLevel, category, formatter(state, exception), exception);
        }
    }
}
