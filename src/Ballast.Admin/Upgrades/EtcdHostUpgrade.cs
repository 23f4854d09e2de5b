using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// Upgrades a host of an external etcd to this build, and to the configuration that <c>etcd init</c> was given last. There is no API to
/// hold a lock in, but its member is restarted only while all others are healthy.
/// </summary>
public sealed class EtcdHostUpgrade(HostPaths paths, string program, ISteps steps, TimeProvider time)
{
    /// <summary>Replaces that configuration, once the host is healthy with it.</summary>
    public ClusterConfiguration? Wanted { get; init; }

    /// <inheritdoc cref="ClusterUpgrade.Patches"/>
    public HostPatches? Patches { get; init; }

    /// <inheritdoc cref="TurnOptions.AwaitsConfirmation"/>
    public bool AwaitsConfirmation { get; init; }

    /// <exception cref="ClusterException">The host has an etcd that its member must not run.</exception>
    public async Task<IReadOnlyList<ComponentChange>> PlanAsync(CancellationToken cancel)
    {
        var host = HostIdentity.Read(paths);
        var running = await RunningAsync(host, time, cancel);
        var plan = Target().Plan(new Dictionary<(string, string), string> { [(host.Name, "etcd")] = running });
        return await new EtcdUpgrade(await RolloutScope.OfEtcdHostAsync(host, time, cancel), steps, time).PlanAsync([host], plan, cancel);
    }

    /// <returns>False if it was up to date.</returns>
    /// <exception cref="ClusterException">It did not become healthy.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        using var held = HostLock.Take(paths);
        var host = HostIdentity.Read(paths);
        var target = Target();
        var scope = await RolloutScope.OfEtcdHostAsync(host, time, cancel);
        var etcd = new EtcdUpgrade(scope, steps, time);
        await etcd.CheckAsync([host], cancel);
        await new UpgradePreflight(Cluster(), program).RequireAsync(host, cancel);
        await new BreakingChanges(target.Spec(), time).RefuseAsync(cancel);
        var isChanged = await new HostUpgrade(target, scope, api: null, steps, time).RunAsync(cancel) | await etcd.RunAsync(host, cancel);
        if (Wanted is not null && !AwaitsConfirmation)
            StoreOn(paths, Wanted);
        return isChanged;
    }

    public static void StoreOn(HostPaths paths, ClusterConfiguration cluster) =>
        AtomicFile.Write(paths.EtcdHostConfiguration, cluster.Render(), AtomicFile.Secret);

    public static ClusterConfiguration StoredOn(HostPaths paths) =>
        ClusterConfiguration.Parse(File.ReadAllText(paths.EtcdHostConfiguration), paths.EtcdHostConfiguration);

    /// <summary>The version that a host's member runs, and the one that is installed there; null if they are the same.</summary>
    /// <inheritdoc cref="PlanAsync" path="/exception"/>
    public static async Task<(string Running, string Installed)?> PendingVersionAsync(
        Host host,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        var scope = await RolloutScope.OfEtcdHostAsync(host, time, cancel);
        return await new MemberUpgrade(scope.Etcd, host, time).PendingAsync(cancel) is { } installed
            ? (await RunningAsync(host, time, cancel), installed)
            : null;
    }

    private static async Task<string> RunningAsync(Host host, TimeProvider time, CancellationToken cancel)
    {
        using var own = ClusterEtcd.Connect([host], time);
        return (await EtcdMembership.AskAsync(own, own.Endpoints[0], cancel))?.Version ?? "";
    }

    private ClusterConfiguration Cluster() => Wanted ?? StoredOn(paths);

    private HostTarget Target()
    {
        var host = HostIdentity.Read(paths);
        return new(host, () => HostSpec.Read(Cluster(), host, program).With(Patches), KubeletDaemon.Kept(paths, program), IsNode: false)
        {
            Turn = new() { AwaitsConfirmation = AwaitsConfirmation },
        };
    }
}
