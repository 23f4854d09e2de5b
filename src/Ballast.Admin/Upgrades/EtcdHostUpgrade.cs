using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// Upgrades a host of an external etcd to this build, and to the configuration that <c>etcd init</c> was given last. There is no API to
/// hold a lock in, but its member is restarted only while all others are healthy.
/// </summary>
public sealed class EtcdHostUpgrade(HostPaths paths, string program, ISteps steps, TimeProvider time)
{
    /// <returns>False if it was up to date.</returns>
    /// <exception cref="ClusterException">It did not become healthy.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        using var held = HostLock.Take(paths);
        var host = HostIdentity.Read(paths);
        var cluster = ClusterConfiguration.Parse(
            await File.ReadAllTextAsync(paths.EtcdHostConfiguration, cancel),
            paths.EtcdHostConfiguration
        );
        var target = new HostTarget(host, new(host, cluster, program, null, time), KubeletDaemon.Kept(paths, program), IsNode: false);
        var scope = await RolloutScope.OfEtcdHostAsync(host, time, cancel);
        var etcd = new EtcdUpgrade(scope, steps, time);
        await etcd.CheckAsync([host], cancel);
        return await new HostUpgrade(target, scope, api: null, steps, time).RunAsync(cancel) | await etcd.RunAsync(host, cancel);
    }
}
