using Ballast.Admin.Configuration;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;

namespace Ballast.Admin.Upgrades;

/// <summary>The preflight checks for what this build needs of a host, and the build that set it up may not have needed.</summary>
public sealed class UpgradePreflight(ClusterConfiguration wanted, string program)
{
    private const int EtcdPort = 2379;

    internal BridgeNetfilterCheck Kernel { get; init; } = new();

    public async Task<IReadOnlyList<PreflightFinding>> FindAsync(Host host, CancellationToken cancel) =>
        [
            .. File.Exists(host.Paths.Manifest(HostProxy.Component)) ? await Kernel.RunAsync(wanted, cancel) : [],
            // The loopback of another network namespace cannot be tried from here.
            .. !Path.Exists(host.Paths.NetworkNamespace) && EtcdGainsLoopback(host) ? PortCheck.Taken(host.Loopback, [EtcdPort]) : [],
        ];

    /// <exception cref="ClusterException">The upgrade of this host would fail.</exception>
    internal async Task RequireAsync(Host host, CancellationToken cancel)
    {
        if (await FindAsync(host, cancel) is [_, ..] findings)
            throw new ClusterException($"{host.Name}: {string.Join("; ", findings.Select(f => f.Sentence))}; no host was changed");
        if (LostKeys.On(host.Paths, HostState.Read(host.Paths)) is { } lost)
            throw new ClusterException($"{host.Name}: {lost}; no host was changed");
    }

    private bool EtcdGainsLoopback(Host host)
    {
        if (FileChecks.IsMissing(host.Paths.Manifest("etcd")))
            return false;
        var current = File.ReadAllText(host.Paths.Manifest("etcd"));
        string[] addresses = [$"{host.Loopback}", "localhost", "0.0.0.0", "[::]"];
        return !Listens(current) && Listens(new StaticPodRenderer(HostSpec.Read(wanted, host, program)).Manifest("etcd"));

        bool Listens(string manifest) =>
            ManifestDifference.FlagOf(ManifestDifference.Parse(manifest), "listen-client-urls") is { } urls
            && addresses.Any(address => urls.Contains($"//{address}:{EtcdPort}", StringComparison.Ordinal));
    }
}
