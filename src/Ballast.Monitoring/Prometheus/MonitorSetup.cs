using System.Security.Cryptography;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Monitoring.Prometheus;

/// <summary>What every monitor of a cluster has. A monitor is a control plane that runs Prometheus and Alertmanager.</summary>
/// <param name="Monitors">Their addresses.</param>
/// <param name="Identity">See <see cref="MonitorIdentity"/>.</param>
/// <param name="Prometheus">The text of its configuration, as are the next two.</param>
public sealed record MonitorSetup(IReadOnlyList<string> Monitors, string Identity, string Prometheus, string Rules, string Alertmanager)
{
    public static MonitorSetup Of(ScrapeConfiguration targets, string identity, string alertmanager, string? docs) =>
        new(
            [.. targets.Monitors.Select(host => $"{host.Address}")],
            identity,
            targets.Render(MonitoringFiles.ScrapeSeconds),
            PrometheusYaml.Write(RuleFile.Load().WithWatchdog(targets.Cluster).WithRunbooksAt(docs ?? MonitoringFiles.DefaultDocs)),
            alertmanager
        );

    public string Digest() => Convert.ToHexStringLower(SHA256.HashData(JsonCodec.Default.SerializeToUtf8Bytes(this)));

    /// <summary>Without the secrets.</summary>
    public override string ToString() => string.Join(", ", Monitors);
}

/// <summary>What a machine has of a <see cref="MonitorSetup"/>.</summary>
/// <param name="Identity">Null if it is missing or damaged.</param>
/// <param name="Digest">Null unless all of it is in effect.</param>
public sealed record MonitorState(IReadOnlyList<string> Monitors, string? Identity, string? Digest)
{
    /// <summary>Without the secrets.</summary>
    public override string ToString() => string.Join(", ", Monitors);
}
