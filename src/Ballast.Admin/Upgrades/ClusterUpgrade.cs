using Ballast.Admin.Certificates;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>What an upgrade changed.</summary>
/// <param name="Hosts">Hosts, by name.</param>
/// <param name="Configuration">Whether the cluster's configuration changed.</param>
public sealed record UpgradeOutcome(IReadOnlyList<string> Hosts, bool Configuration);

/// <summary>
/// Upgrades the reachable hosts to a new build or new flags, one at a time. The first failure stops it. The cluster's configuration changes
/// when the first control plane is healthy with it. As with kubeadm, machines that cannot be reached are upgraded by a separate command:
/// <see cref="FollowAsync"/>.
/// </summary>
/// <param name="hostSet">The hosts.</param>
/// <param name="program">Full path of the target executable.</param>
public sealed class ClusterUpgrade(IHostSet hostSet, string program, ISteps steps, TimeProvider time)
{
    private static readonly Dictionary<(string, string), string> UnknownVersions = [];

    /// <summary>Null for those that each host has kept.</summary>
    public HostPatches? Patches { get; init; }

    /// <summary>What the host's kubelet is about to get; null if it keeps its configuration.</summary>
    public string? KubeletConfiguration { get; init; }

    public TurnOptions Turn { get; init; } = new();

    private bool HasControlPlane => hostSet.Hosts.Any(h => h.IsControlPlane);

    /// <summary>Every component of these hosts, and what can be determined about the others; changes nothing.</summary>
    public Task<IReadOnlyList<ComponentChange>> PlanAsync(ConfigurationChange change, CancellationToken cancel) =>
        ApiFailures.TranslateAsync<IReadOnlyList<ComponentChange>>(async () =>
        {
            HostOwnership.RefuseForeign(hostSet.First);
            using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast");
            var current = await StoredAsync(api, change, cancel);
            var wanted = change.On(current);
            await new VersionUpgrade(hostSet, api, wanted.ServedVersion, steps).CheckAsync(current.ServedVersion, change.Force, cancel);
            WarnOfOwnStaticPods();
            WarnOfArguments(change, wanted);
            var versions = await VersionsAsync(api, cancel);
            var here = hostSet.Hosts.SelectMany(host => TargetOf(host, wanted).Plan(versions)).ToList();
            var etcd = new EtcdUpgrade(await hostSet.RolloutAsync(api, wanted, cancel), steps, time);
            here = await etcd.PlanAsync(hostSet.Hosts.Select(h => h.Host), here, cancel);
            here.AddRange(ComponentChange.OfDns(current.Dns, wanted.Dns));
            var others = await hostSet.NodesElsewhereAsync(api, cancel);
            return others is [] ? here : [.. here, .. await new OtherHosts(api, others).PlanAsync(wanted, cancel)];
        });

    /// <summary>Warns of the objects that use what the wanted version of Kubernetes lacks.</summary>
    /// <exception cref="ClusterException">The rules for version skew cannot be kept.</exception>
    public Task CheckVersionAsync(ApiClient api, ClusterConfiguration current, ClusterConfiguration wanted, CancellationToken cancel) =>
        new VersionUpgrade(hostSet, api, wanted.ServedVersion, steps).CheckAsync(current.ServedVersion, force: false, cancel);

    /// <summary>Upgrades these hosts and the cluster's configuration.</summary>
    /// <exception cref="ClusterException">
    /// A host did not become healthy, and the ones after it were not touched; or there is no control plane.
    /// </exception>
    public Task<UpgradeOutcome> ApplyAsync(ConfigurationChange change, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            RefuseWorker();
            using var held = hostSet.Lock();
            return await ChangeLock.HoldAsync(
                hostSet.Kubeconfig,
                "ballast upgrade apply",
                steps,
                time,
                async (fence, token) =>
                {
                    using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast", fence);
                    var current = await StoredAsync(api, change, token);
                    var wanted = change.On(current);
                    await RefuseLossAsync(api, current, wanted, change.Force, token);
                    await RefuseUnverifiedKubeletsAsync(api, current, wanted, token);
                    var objects = new ClusterObjectsUpgrade(hostSet, program, steps, time);
                    if (DnsChecks.WhyUnused(wanted) is { } unused)
                        steps.Warn($"dns {unused}");
                    WarnOfArguments(change, wanted);
                    // Before the configuration is stored, so that a run that is cut short leaves a difference for the next.
                    var withDns = current with { Dns = wanted.Dns };
                    await steps.RunAsync("Create missing roles and add-ons", inner => objects.RunAsync(api, withDns, fence, inner), token);
                    await TrustNewIssuerAsync(api, wanted, token);
                    var first = hostSet.Hosts.First(h => h.IsControlPlane).Host.Name;
                    var changed = await RollOutAsync(
                        api,
                        wanted,
                        host => host == first && !Turn.AwaitsConfirmation ? KeepAsync(api, wanted, token) : Task.CompletedTask,
                        token
                    );
                    return new UpgradeOutcome(changed, change.Changes(current));
                },
                cancel
            );
        });

    /// <summary>Stores the configuration, after an <see cref="ApplyAsync"/> that awaits its confirmation.</summary>
    public async Task StoreAsync(ApiClient api, ConfigurationChange change, CancellationToken cancel) =>
        await KeepAsync(api, change.On(await StoredAsync(api, change, cancel)), cancel);

    /// <summary>Upgrades these hosts to the cluster's current configuration.</summary>
    /// <returns>The hosts that were changed.</returns>
    /// <exception cref="ClusterException">A host did not become healthy.</exception>
    public Task<IReadOnlyList<string>> FollowAsync(CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            using var held = hostSet.Lock();
            // A worker runs no control-plane components, and its kubelet may not hold the lock.
            return hostSet.Hosts.Any(h => HostIdentity.IsAdministrator(h.Host.Paths))
                ? await ChangeLock.HoldAsync(hostSet.Kubeconfig, "ballast upgrade node", steps, time, WithConfigurationAsync, cancel)
                : await WithConfigurationAsync(null, cancel);

            async Task<IReadOnlyList<string>> WithConfigurationAsync(WriteFence? fence, CancellationToken token)
            {
                using var api = ClientFactory.Create(hostSet.Kubeconfig, "ballast", fence);
                var wanted = await StoredAsync(api, ConfigurationChange.None, token);
                return await RollOutAsync(api, wanted, _ => Task.CompletedTask, token);
            }
        });

    private async Task<ClusterConfiguration> StoredAsync(ApiClient api, ConfigurationChange change, CancellationToken cancel)
    {
        var map = await ClusterObjects.FindMapAsync(api, cancel);
        var current = ClusterObjects.ConfigurationIn(map);
        // A file says for itself whether there is a profile.
        if (change.File is null)
            LostSettings.RefuseToLoseProfile(map!, hostSet.First);
        return current;
    }

    /// <summary>Before any server signs with it: its tokens must outlast a change that is taken back.</summary>
    private static async Task TrustNewIssuerAsync(ApiClient api, ClusterConfiguration wanted, CancellationToken cancel)
    {
        var stored = await ClusterObjects.ConfigurationAsync(api, cancel);
        if (ServiceAccountIssuers.Untrusted(stored, wanted) is { } issuer)
            await ClusterObjects.ChangeConfigurationAsync(api, stored with { FormerIssuers = [.. stored.FormerIssuers, issuer] }, cancel);
    }

    private async Task RefuseLossAsync(
        ApiClient api,
        ClusterConfiguration current,
        ClusterConfiguration wanted,
        bool force,
        CancellationToken cancel
    )
    {
        var uses = await new VersionUpgrade(hostSet, api, wanted.ServedVersion, steps).CheckAsync(current.ServedVersion, force, cancel);
        if (uses > 0 && !force)
            throw new ClusterException(
                $"{(uses == 1 ? "1 object uses" : $"{uses} objects use")} what Kubernetes {wanted.ServedVersion} lacks: nothing was changed",
                2
            )
            {
                Hint = "change or delete them; or add --force, and they stay stored but may stop working",
            };
    }

    private async Task RefuseUnverifiedKubeletsAsync(
        ApiClient api,
        ClusterConfiguration current,
        ClusterConfiguration wanted,
        CancellationToken cancel
    )
    {
        if (
            KubeletVerification.Of(wanted, hostSet.First, api, time) is not { } kubelets
            || current.KubeletAuthorityOn(hostSet.First) == wanted.KubeletAuthorityOn(hostSet.First)
        )
            return;
        await steps.RunAsync(
            "Verify the kubelets' certificates",
            async token =>
            {
                await kubelets.RequireAsync("kubectl logs and exec would fail: the API servers were not changed", steps, token);
                return "";
            },
            cancel
        );
    }

    /// <param name="api">The API, fenced by the change lock if one is held.</param>
    /// <param name="wanted">The target configuration.</param>
    /// <param name="done">Notified of each host that is healthy.</param>
    /// <returns>The hosts that were changed.</returns>
    private Task<IReadOnlyList<string>> RollOutAsync(
        ApiClient api,
        ClusterConfiguration wanted,
        Func<string, Task> done,
        CancellationToken cancel
    )
    {
        WarnOfOwnStaticPods();
        return new VersionUpgrade(hostSet, api, wanted.ServedVersion, steps).RunAsync(
            skew => OneByOneAsync(api, wanted, skew, done, cancel),
            cancel
        );
    }

    private async Task<IReadOnlyList<string>> OneByOneAsync(
        ApiClient api,
        ClusterConfiguration wanted,
        VersionSkew skew,
        Func<string, Task> done,
        CancellationToken cancel
    )
    {
        var scope = await hostSet.RolloutAsync(api, wanted, cancel);
        var targets = hostSet.Hosts.Select(host => TargetOf(host, wanted, skew)).ToList();
        var etcd = new EtcdUpgrade(scope, steps, time);
        await etcd.CheckAsync(targets.Select(t => t.Host), cancel);
        foreach (var target in targets.Where(t => t.Plan(UnknownVersions).Any(c => c.IsNeeded)))
        {
            await new UpgradePreflight(wanted, program).RequireAsync(target.Host, cancel);
            await new BreakingChanges(target.Spec(), time) { HasPeers = scope.ApiServers.Count > 1 }.RefuseAsync(cancel);
        }
        var changed = new List<string>();
        foreach (var (i, target) in targets.Index())
        {
            cancel.ThrowIfCancellationRequested();
            try
            {
                if (await new HostUpgrade(target, scope, api, steps, time).RunAsync(cancel))
                    changed.Add(target.Host.Name);
                if (await etcd.RunAsync(target.Host, cancel) && !changed.Contains(target.Host.Name))
                    changed.Add(target.Host.Name);
            }
            catch (ClusterException failed)
            {
                var untouched = targets
                    .Skip(i + 1)
                    .Where(t => t.Plan(UnknownVersions).Any(c => c.IsNeeded))
                    .Select(t => t.Host.Name)
                    .ToList();
                throw new ClusterException(
                    untouched.Count == 0 ? failed.Message : $"{failed.Message}. Not touched: {string.Join(", ", untouched)}"
                )
                {
                    Hint = failed.Hint,
                };
            }
            await done(target.Host.Name);
        }
        return changed;
    }

    private HostTarget TargetOf(ManagedHost host, ClusterConfiguration wanted, VersionSkew? skew = null) =>
        new(
            host.Host,
            () =>
                HostSpec.Read(wanted, host.Host, program).With(Patches) with
                {
                    NextKubeletConfiguration = KubeletConfiguration,
                    EtcdUrls = host.EtcdUrls,
                    VersionOf = component => skew?.Allowed(host.Host.Name, component, wanted.ServedVersion) ?? wanted.ServedVersion,
                },
            host.Daemon,
            host.IsNode
        )
        {
            KubeletVersion = wanted.ServedVersion.GitVersion,
            Turn = Turn,
        };

    private async Task KeepAsync(ApiClient api, ClusterConfiguration wanted, CancellationToken cancel)
    {
        await ClusterObjects.ChangeConfigurationAsync(api, wanted, cancel);
        hostSet.Keep(wanted);
    }

    /// <summary>The running versions, where the files do not record them.</summary>
    private async Task<Dictionary<(string, string), string>> VersionsAsync(ApiClient api, CancellationToken cancel)
    {
        var versions = new Dictionary<(string, string), string>();
        foreach (var name in hostSet.Hosts.Where(h => h.IsNode).Select(h => h.Host.Name))
        {
            if (await api.Resources<V1Node>().FindAsync(null, name, cancel) is { } node)
                versions[(name, "kubelet")] = node.Status?.NodeInfo?.KubeletVersion ?? "";
        }
        if (!hostSet.Hosts.Any(h => h.HasEtcd))
            return versions;
        using var etcd = await hostSet.ConnectEtcdAsync(cancel);
        foreach (var member in await new EtcdMembership(etcd, time).ListAsync(cancel))
            versions[(member.Name, "etcd")] = member.Version;
        return versions;
    }

    /// <summary>A file gets its warnings when it is read.</summary>
    private void WarnOfArguments(ConfigurationChange change, ClusterConfiguration wanted)
    {
        if (change.Arguments.Count > 0 && NodeRestrictionFlag.Warning(wanted) is { } unrestricted)
            steps.Warn(unrestricted);
        if (change.Arguments.Count > 0 && ServiceAccountIssuers.Warning(wanted) is { } trusted)
            steps.Warn(trusted);
    }

    private void WarnOfOwnStaticPods()
    {
        foreach (var warning in hostSet.Hosts.Select(h => OwnStaticPods.Warning(h.Host.Name, h.Host.Paths)).OfType<string>())
            steps.Warn(warning);
    }

    private void RefuseWorker()
    {
        if (!HasControlPlane)
            throw new ClusterException(
                $"{hostSet.Hosts[0].Host.Name} is not a control plane: change the cluster's configuration on one, and workers follow it",
                2
            )
            {
                Hint = "ballast upgrade node",
            };
    }
}
