using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Laboratory.Hosts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Laboratory.Clusters;

/// <summary>
/// The Prometheus of <c>up --monitoring</c>. It runs beside the hosts, so no fault of theirs reaches it. Its folder is among theirs, so
/// <c>down</c> ends it.
/// </summary>
public sealed class ClusterPrometheus(ClusterDirectory directory, TimeProvider time)
{
    private readonly HostPaths _paths = new(Path.Combine(directory.Path, "hosts", "monitoring"));

    public bool IsEnabled => Prometheus.IsEnabled;

    public Uri Url => new($"http://127.0.{directory.Load().Subnet}.254:9090");

    /// <inheritdoc cref="LocalPrometheus.Directions"/>
    public string Directions => Prometheus.Directions;

    private LocalPrometheus Prometheus => new(_paths, Url, time);

    /// <exception cref="ClusterException">There is no such cluster, or it is not monitored.</exception>
    public PrometheusApi Connect() =>
        IsEnabled
            ? Prometheus.Connect()
            : throw new ClusterException($"\"{directory.Name}\" is not monitored") { Hint = $"ballast up --monitoring{directory.Flags}" };

    /// <summary>Starts, updates or stops it. Safe to repeat.</summary>
    /// <param name="enabled">Null to update it if it is enabled.</param>
    /// <exception cref="ClusterException">It cannot be installed, or does not become ready.</exception>
    public async Task ApplyAsync(bool? enabled, ISteps steps, CancellationToken cancel)
    {
        if (enabled != true && !IsEnabled)
            return;
        using var held = directory.Lock();
        var hosts = new LabHostSet(directory, Environment.ProcessPath!, time);
        if (enabled == false)
            await steps.RunAsync("Stop Prometheus", Prometheus.DisableAsync, cancel);
        else
            await steps.RunAsync("Start Prometheus", token => Prometheus.EnableAsync(hosts, new(steps.Warn), token), cancel);
    }
}
