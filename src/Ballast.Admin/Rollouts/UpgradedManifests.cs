using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase;
using k8s;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// The desired manifests of a host. Generated as by <c>init</c>, but preserving host-specific state: how its etcd member joined, its API
/// server's etcd endpoints, its load balancer's seeds, and third-party annotations.
/// </summary>
/// <param name="cluster">The target configuration.</param>
/// <param name="program">The target executable.</param>
/// <param name="etcdUrls">The API server's etcd endpoints; null keeps the current ones.</param>
public sealed class UpgradedManifests(
    Host host,
    ClusterConfiguration cluster,
    string program,
    IReadOnlyList<string>? etcdUrls,
    TimeProvider time
)
{
    private readonly HostFiles _files = new(cluster, host, time);

    /// <summary>The version of Kubernetes that a component gets for now; null for the cluster's.</summary>
    public Func<string, KubernetesVersion>? VersionOf { get; init; }

    public string Of(string component, string current)
    {
        var old = ManifestDifference.Parse(current, host.Paths.Manifest(component));
        var pod = component switch
        {
            "etcd" => Etcd(old),
            EtcdHostRole.WitnessComponent => WithProgram(WitnessManifest.Of(host), old),
            BackupSettings.Component => WithProgram(Backups(old), old),
            HostBalancer.Component => WithProgram(
                _files.LoadBalancerPod(
                    (ManifestDifference.FlagOf(old, "backends") ?? "").Split(','),
                    HostIdentity.IsControlPlane(host.Paths)
                ),
                old
            ),
            HostProxy.Component => WithProgram(HostProxy.Pod(cluster, host), old),
            _ => WithProgram(ControlPlane(component, old), old),
        };
        pod = pod with { Annotations = Together(pod.Annotations, old.Metadata.Annotations) };
        // A formatting difference is not a change and must not cause a restart.
        var wanted = pod.Render();
        return KubernetesYaml.Serialize(old) == KubernetesYaml.Serialize(ManifestDifference.Parse(wanted)) ? current : wanted;
    }

    /// <summary>Creates what the new manifests reference and a host from an older build lacks.</summary>
    /// <param name="api">An admin client; null on a host of an external etcd.</param>
    public async Task EnsureNamedAsync(ApiClient? api, CancellationToken cancel)
    {
        _files.PrepareForManifests();
        if (api is null || !File.Exists(host.Paths.Manifest("kube-apiserver")))
            return;
        await ClusterObjects.EnsureRemediationRolesAsync(api, cancel);
        await ClusterObjects.EnsureFrontRenewalRolesAsync(api, cancel);
        if (!File.Exists(host.Paths.Manifest(BackupSettings.Component)))
            return;
        await ClusterObjects.EnsureBackupControllerRoleAsync(api, cancel);
        _files.BackupControllerKubeconfig();
    }

    private StaticPod Etcd(V1Pod old)
    {
        var members = (ManifestDifference.FlagOf(old, "initial-cluster") ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(m => m.Split('=', 2))
            .Where(m => m.Length == 2)
            .Select(m => (m[0], m[1]))
            .ToList();
        return _files.EtcdPod(
            members,
            ManifestDifference.FlagOf(old, "initial-cluster-state") == "existing" ? InitialClusterState.Existing : InitialClusterState.New
        );
    }

    private StaticPod Backups(V1Pod old) =>
        _files.BackupControllerPod(
            BackupSettings.Of(old),
            etcdUrls ?? (ManifestDifference.FlagOf(old, "etcd-servers") ?? "").Split(','),
            ManifestDifference.FlagOf(old, "s3-credentials") is not null
        );

    private StaticPod ControlPlane(string component, V1Pod old) =>
        new HostFiles(cluster with { KubernetesVersion = VersionOf?.Invoke(component) ?? cluster.KubernetesVersion }, host, time)
            .ControlPlanePods(
                etcdUrls ?? (component == "kube-apiserver" ? ManifestDifference.FlagOf(old, "etcd-servers") ?? "" : "").Split(',')
            )
            .Single(p => p.Component == component);

    /// <summary>A manifest that names no program means the kubelet's own: as long as that is the target, it need not name one.</summary>
    private StaticPod WithProgram(StaticPod pod, V1Pod old) =>
        ManifestDifference.ProgramOf(old) is null && KubeletProgram == program ? pod : pod with { Program = program };

    private string? KubeletProgram =>
        new HostProcesses(host.Paths).List().FirstOrDefault(p => p.Component == "kubelet")?.Command() is [var running, ..] ? running : null;

    private static Dictionary<string, string> Together(IReadOnlyDictionary<string, string> own, IDictionary<string, string>? others)
    {
        var all = new Dictionary<string, string>(own);
        foreach (var (name, value) in others ?? new Dictionary<string, string>())
            all.TryAdd(name, value);
        return all;
    }
}
