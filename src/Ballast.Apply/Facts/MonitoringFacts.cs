using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Facts;

/// <summary>What a machine has of monitoring, and what it would need to be a monitor.</summary>
internal sealed record MonitoringFacts
{
    /// <summary>Null if it is no monitor.</summary>
    public MonitorState? State { get; init; }

    /// <summary>See <see cref="EtcdHostScraping.Trusted"/>.</summary>
    public string? TrustedScraper { get; init; }

    public IReadOnlyList<string> MissingPackages { get; init; } = [];

    /// <summary>They count only if it is to be a monitor.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];
}

/// <summary>The monitoring that the file asks for.</summary>
/// <param name="Alertmanager">Its configuration.</param>
/// <param name="NewIdentity">For a cluster that has none yet.</param>
internal sealed record WantedMonitoring(MonitoringSettings Settings, ClusterConfiguration Cluster, string Alertmanager, string NewIdentity)
{
    /// <summary>Without the secrets.</summary>
    public override string ToString() => nameof(WantedMonitoring);
}
