using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Health;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ApiServer.Configuration;

/// <summary>
/// A parsed configuration file, kept up to date. If the file changes to something that cannot be used, the previous configuration stays in
/// force, and the log and <c>apiserver_SUBJECT_config_controller_automatic_reloads_total</c> say so.
/// </summary>
internal sealed class ReloadingConfiguration<T>
    where T : class
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly string _source;
    private readonly Func<string> _readText;
    private readonly Func<string, T> _parse;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ReloadMetrics _metrics;
    private readonly FailureStreak _streak;
    private volatile T _current;
    private string _textInForce;
    private string? _textLastSeen;
    private (string? Text, string Error)? _reported;

    /// <param name="file">The file to follow.</param>
    /// <param name="subject">Names the metrics: <c>encryption</c>, <c>authentication</c>.</param>
    /// <param name="read">Turns the document into what the server works with, or throws a <see cref="FormatException"/>.</param>
    /// <exception cref="UsageException">The file cannot be used as it is now.</exception>
    public ReloadingConfiguration(FlagFile file, string subject, Func<ConfigurationField, T> read, ComponentContext context)
    {
        _source = $"{file}";
        _readText = () => ConfigurationFile.ReadText(file.Path);
        _parse = text => file.Parse(text, read, context);
        _time = context.Time;
        _log = context.Logs.CreateLogger("Configuration");
        (_textInForce, _current) = file.Load(text => (text, _parse(text)));
        _streak = new($"reload {_source}", _time);
        _metrics = new(subject, plugin: null);
        _metrics.InForce(_textInForce);
    }

    /// <summary>Follows the manifests of an admission plugin.</summary>
    /// <param name="readText">All of them as one text.</param>
    /// <exception cref="FormatException">They cannot be used as they are now.</exception>
    public ReloadingConfiguration(string plugin, Func<string> readText, Func<string, T> parse, ComponentContext context)
    {
        _source = $"the manifests of {plugin}";
        _readText = readText;
        _parse = parse;
        _time = context.Time;
        _log = context.Logs.CreateLogger("Configuration");
        _current = parse(_textInForce = readText());
        _streak = new($"reload {_source}", _time);
        _metrics = new("manifest_admission", plugin);
        _metrics.InForce(_textInForce);
    }

    /// <summary>The configuration in force. Safe for concurrent use.</summary>
    public T Current => _current;

    /// <summary>Runs before a changed file takes effect, and throws to refuse it for now. It must have its own deadline.</summary>
    public Func<T, CancellationToken, Task> Probe { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Follows the file. It compares the text, because the times of a symbolic link say nothing about its target.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval, _time);
        while (await timer.WaitForNextTickAsync(stop))
            await CheckAsync(stop);
    }

    internal async Task CheckAsync(CancellationToken stop)
    {
        try
        {
            var before = _textLastSeen;
            var text = _textLastSeen = _readText();
            if (text == _textInForce)
                _reported = null;
            // Half of a YAML file is often valid YAML, so a change counts only once it has been seen twice.
            else if (text == before)
                await ApplyAsync(text, stop);
            if (text == _textInForce)
                _streak.End();
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            _streak.Failed(failure.Message);
            if (_reported == (_textLastSeen, failure.Message))
                return;
            _reported = (_textLastSeen, failure.Message);
            _metrics.Reloaded("failure", _time.GetUtcNow());
            _log.LogError("Cannot reload {File}, the previous configuration stays in force: {Error}", _source, failure.Message);
        }
    }

    private async Task ApplyAsync(string text, CancellationToken stop)
    {
        var next = _parse(text);
        await Probe(next, stop);
        _current = next;
        _textInForce = text;
        _metrics.InForce(text);
        _metrics.Reloaded("success", _time.GetUtcNow());
        _log.LogInformation("Reloaded {File}", _source);
    }

    private sealed class ReloadMetrics(string subject, string? plugin)
    {
        private readonly Counter _reloads = Metrics.CreateCounter(
            $"apiserver_{subject}_config_controller_automatic_reloads_total",
            $"Reloads of the {subject} configuration, by status.",
            Labels("status", plugin)
        );
        private readonly Gauge _lastReload = Metrics.CreateGauge(
            $"apiserver_{subject}_config_controller_automatic_reload_last_timestamp_seconds",
            $"Time of the last reload of the {subject} configuration, by status.",
            Labels("status", plugin)
        );
        private readonly Gauge _info = Metrics.CreateGauge(
            $"apiserver_{subject}_config_controller_last_config_info",
            $"The hash of the {subject} configuration that is in force.",
            Labels("hash", plugin)
        );
        private Gauge.Child? _inForce;

        public void Reloaded(string status, DateTimeOffset now)
        {
            _reloads.WithLabels(Values(status)).Inc();
            _lastReload.WithLabels(Values(status)).SetToTimeUtc(now);
        }

        public void InForce(string text)
        {
            _inForce?.Remove();
            _inForce = _info.WithLabels(Values(HashLabel.Of(text)));
            _inForce.Set(1);
        }

        private static string[] Labels(string first, string? plugin) =>
            plugin is null ? [first, "apiserver_id_hash"] : [first, "plugin", "apiserver_id_hash"];

        private string[] Values(string first) => plugin is null ? [first, HashLabel.OfServer] : [first, plugin, HashLabel.OfServer];
    }
}
