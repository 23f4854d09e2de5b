using Ballast.Admin;
using Ballast.Admin.ApiEndpoints;
using Ballast.Admin.Configuration;
using Ballast.Admin.Drift;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Status;
using Ballast.Admin.Upgrades;
using Ballast.Apply.Facts;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Etcd;

namespace Ballast.Apply.Agent;

/// <summary>
/// Adds to a joined host's facts how it differs from the file, and changes nothing. What it cannot tell is a difference too.
/// </summary>
/// <param name="Program">Where this build is, or will be, installed.</param>
internal sealed record CompareHost(HostDocuments Documents, HostFacts Facts, string Program) : Request<HostFacts>
{
    protected override async Task<HostFacts> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        IReadOnlyList<HostChange> changes = [];
        try
        {
            var comparison = Documents.On(agent.Paths, HostState.Read(agent.Paths), Program, agent.Time);
            changes = Documents.Stored is null ? comparison.RepairsWithoutCluster() : comparison.Changes();
            var facts = Facts with { Changes = changes };
            return Documents.Stored is null || Facts.IsStopped ? facts : await WithServersAsync(facts, comparison, agent.Time, cancel);
        }
        catch (Exception unknown)
            when (unknown is ClusterException or PkiException or IOException or EtcdException or OperationCanceledException
                && !cancel.IsCancellationRequested
            )
        {
            var hint = unknown is ClusterException { Hint: { } advice } ? $"; {advice}" : "";
            HostChange blocked = new(ChangeKind.Blocked, $"it cannot be compared with the file: {unknown.Message}{hint}");
            return Facts with { Changes = [.. changes.Where(change => change.Remedy == Remedy.Repair), blocked] };
        }
    }

    /// <summary>What files do not show.</summary>
    private async Task<HostFacts> WithServersAsync(HostFacts facts, HostComparison comparison, TimeProvider time, CancellationToken cancel)
    {
        var wanted = comparison.Wanted;
        var host = comparison.Wanted.Host;
        if (Documents.Entry.Role != ClusterFileRole.Etcd)
            facts = await WithEndpointAsync(facts, new(host, comparison.Current.Cluster, Program, time), host.Paths, cancel);
        if (
            wanted.Components.Contains(HostProxy.Component)
            && Documents.Cluster.Read().WireGuard > (comparison.Current.Cluster.WireGuard ?? WireGuardStage.Off)
        )
            facts = facts.With((await WireGuardCheck.FindAsync(cancel)).Select(finding => finding.Ignoring(Documents.Entry.IgnoredChecks)));
        if (wanted.Components.Contains("etcd") && wanted.Components.All(wanted.State.Manifests.ContainsKey))
            facts = await WithEtcdVersionAsync(facts, host, time, cancel);
        var breaking = new BreakingChanges(wanted, time) { HasPeers = Documents.HasPeers, IsCordoned = Documents.IsCordoned };
        if (facts.Has(ChangeKind.KubeletSetting) && breaking.FindInKubelet() is [_, ..] refusals)
        {
            var blocked = refusals.Select(refusal => new HostChange(ChangeKind.Blocked, $"its kubelet keeps its settings: {refusal}"));
            facts = facts with { Changes = [.. facts.Changes.Where(change => change.Kind != ChangeKind.KubeletSetting), .. blocked] };
        }
        if (facts.Needing(Remedy.Upgrade) is [])
            return facts;
        facts = facts with { Problems = [.. facts.Problems, .. await breaking.FindAsync(cancel)] };
        facts = facts with { Unready = await new ComponentReadiness("", time).UnreadyOnAsync(host.Name, host.Paths, cancel) };
        return facts.With(await new UpgradePreflight(wanted.Cluster, Program).FindAsync(host, cancel));
    }

    private async Task<HostFacts> WithEndpointAsync(HostFacts facts, HostEndpoint host, HostPaths paths, CancellationToken cancel)
    {
        var cluster = Documents.Cluster.Read();
        var entry = Documents.Entry;
        var isStale = host.IsStale;
        var hasOldPassword = cluster.Bgp?.Peers.Any(peer => facts.StaleFiles.Contains(peer.PasswordFile)) == true;
        var bgp = await BgpFacts.OfAsync(host.BgpChangeTo(cluster, entry.Settings().Zone), paths, hasOldPassword, cancel);
        var findings = bgp is { IsWanted: true } ? await BgpCheck.FindAsync(paths, cancel) : [];
        facts = facts.With(findings.Select(finding => finding.Ignoring(entry.IgnoredChecks)));
        return facts with
        {
            // The endpoint's step renews the load balancer's whole manifest, without a drain.
            Changes =
            [
                .. facts.Changes.Where(change => !isStale || change is not { Component: HostBalancer.Component, Remedy: Remedy.Upgrade }),
            ],
            Endpoint = new(isStale, [.. host.Additional.SelectMany(host.ClientsOf)]),
            Bgp = bgp,
            Problems = [.. facts.Problems, .. await host.ObstaclesAsync(cluster.Endpoint, cluster.Bgp is not null, cancel)],
        };
    }

    private static async Task<HostFacts> WithEtcdVersionAsync(HostFacts facts, Host host, TimeProvider time, CancellationToken cancel)
    {
        if (await EtcdHostUpgrade.PendingVersionAsync(host, time, cancel) is not var (running, installed))
            return facts;
        var isOtherMinor =
            EtcdVersions.Parse(installed) is { } to
            && EtcdVersions.Parse(running) is { } from
            && EtcdVersions.MinorOf(to) != EtcdVersions.MinorOf(from);
        return facts with
        {
            Changes = [new(ChangeKind.EtcdVersion, $"version {running} → {installed}") { Component = "etcd" }, .. facts.Changes],
            PendingEtcd = isOtherMinor ? installed : null,
        };
    }
}
