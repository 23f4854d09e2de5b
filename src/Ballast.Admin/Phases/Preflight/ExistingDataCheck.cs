using System.Net;
using System.Text.RegularExpressions;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;

namespace Ballast.Admin.Phases.Preflight;

/// <summary>
/// Checks that the host has no data from another cluster. Leftovers of an interrupted run of the same command are accepted. They are
/// recognized by a manifest for the etcd data, and by this cluster's endpoint in the kubeconfigs or in the manifest of the load
/// balancer they point to.
/// </summary>
internal sealed class ExistingDataCheck : IPreflightCheck
{
    public Task<IReadOnlyList<PreflightFinding>> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        var findings = new List<PreflightFinding>();
        if (JoiningIdentity.EarlierOn(context.Paths) is { } earlier && !earlier.Address.Equals(context.Host.Address))
            return Task.FromResult<IReadOnlyList<PreflightFinding>>([
                new(
                    "Address",
                    true,
                    $"this host was set up at {earlier.Address}, not at {context.Host.Address}: "
                        + $"use that address, or {ResetAdvice.For(context.Paths)}"
                ),
            ]);
        var data = context.Paths.EtcdData;
        if (context.HasEtcd && EtcdDataFolders.ContentOf(data).Any() && !File.Exists(context.Paths.Manifest("etcd")))
            findings.Add(
                new(
                    "DirAvailable--var-lib-etcd",
                    true,
                    $"{data} is not empty, but this host has no etcd member: move its content away, or {ResetAdvice.For(context.Paths)}"
                )
            );
        foreach (var file in new[] { "admin.conf", "kubelet.conf" }.Select(context.Paths.Kubeconfig).Where(File.Exists))
        {
            if (!IsOfThisCluster(context, File.ReadAllText(file)))
                findings.Add(
                    new(
                        $"FileAvailable--etc-kubernetes-{Path.GetFileName(file)}",
                        true,
                        $"{file} belongs to another cluster, not to {context.Cluster.Server}: {ResetAdvice.For(context.Paths)}"
                    )
                );
        }
        return Task.FromResult<IReadOnlyList<PreflightFinding>>(findings);
    }

    /// <summary>
    /// It names the endpoint, or this host's API server, or its load balancer. That is seeded with the endpoint, unless it is still to
    /// come: with an external CA the kubeconfigs are there first.
    /// </summary>
    private static bool IsOfThisCluster(PhaseContext context, string kubeconfig)
    {
        var balancer = context.Paths.Manifest(HostBalancer.Component);
        var seeds = $@"--backends=(\S+,)?{Regex.Escape(context.Cluster.ControlPlaneEndpoint)}(,|\s)";
        return Names(context.Cluster.Server)
            || (
                !File.Exists(context.Paths.Pki("ca.key"))
                && Names($"https://{new IPEndPoint(context.Host.Address, context.Cluster.ApiPort)}")
            )
            || (
                Names(new HostBalancer(context.Host).Server) && (!File.Exists(balancer) || Regex.IsMatch(File.ReadAllText(balancer), seeds))
            );

        bool Names(string server) => kubeconfig.Contains($"server: {server}\n", StringComparison.Ordinal);
    }
}
