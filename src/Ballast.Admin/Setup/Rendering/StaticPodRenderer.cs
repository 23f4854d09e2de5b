using Ballast.Admin.Bird;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using k8s.Models;

namespace Ballast.Admin.Setup.Rendering;

/// <summary>
/// A host's static pods. One that it has keeps what is the host's own: how its etcd member joined, its etcd endpoints, its load balancer's
/// seeds, and the annotations of others.
/// </summary>
public sealed class StaticPodRenderer(HostSpec spec)
{
    private readonly ClusterConfiguration _cluster = spec.Cluster;
    private readonly Host _host = spec.Host;
    private readonly HostPaths _paths = spec.Host.Paths;

    private ControlPlaneManifests Manifests =>
        new(_paths, _host.Name, _host.Address, BallastVersion.Text)
        {
            ApiPort = _cluster.ApiPort,
            EtcdData = spec.State.EtcdData,
            EncryptionFlags = spec.State.EncryptionFlags,
            SigningFlags = spec.State.SigningFlags,
        };

    /// <exception cref="ClusterException">A patch does not fit, or the host's manifest is invalid.</exception>
    public string Manifest(string component)
    {
        if (spec.State.Manifests.GetValueOrDefault(component) is not { } current)
            return Pod(component, old: null).Render();
        var old = ManifestDifference.Parse(current, _paths.Manifest(component));
        var wanted = WithAnnotationsOfOthers(Pod(component, old), old).Render();
        // A formatting difference is not a change and must not cause a restart.
        return wanted != current && ManifestDifference.Fields(old, ManifestDifference.Parse(wanted)).Any() ? wanted : current;
    }

    /// <param name="members">Every member's name and peer URL, this one's included.</param>
    public StaticPod Etcd(IReadOnlyList<(string Name, string PeerUrl)> members, InitialClusterState state) =>
        Configured(Manifests.Etcd(members, state));

    public IReadOnlyList<StaticPod> ControlPlane(IReadOnlyList<string> etcdUrls)
    {
        var apiServer = Manifests.KubeApiServer(etcdUrls, _cluster.ServiceSubnet, _cluster.ExternalEtcd?.On(_paths));
        return
        [
            Configured(spec.State.HasAdmissionConfiguration ? apiServer.WithAdmissionOf(_paths) : apiServer),
            Configured(Manifests.KubeControllerManager(_cluster.ClusterName, _cluster.ServiceSubnet, _cluster.PodSubnet)),
            Configured(Manifests.KubeScheduler()),
        ];
    }

    /// <param name="s3">Is the target a bucket, with credentials on this host?</param>
    public StaticPod BackupController(BackupSettings settings, IReadOnlyList<string> etcdUrls, bool s3) =>
        Manifests
            .BackupController(
                settings,
                etcdUrls,
                s3,
                _cluster.ExternalEtcd?.On(_paths),
                _cluster.ApiServerArguments.LastOrDefault(a => a.Key == "etcd-prefix").Value ?? ControlPlaneManifests.DefaultEtcdPrefix
            )
            .With(CisProfile.FlagsOf(BackupSettings.Component, _cluster, _paths))
            .With([.. _cluster.ApiServerArguments.Where(flag => flag.Key is "tls-min-version" or "tls-cipher-suites")]);

    /// <summary>It takes its resolvers from the kubelet beside it.</summary>
    public StaticPod KubeProxy()
    {
        var kubelet = spec.NextKubeletConfiguration ?? spec.State.KubeletConfiguration ?? _cluster.KubeletConfiguration;
        return HostProxy.Pod(_cluster with { KubeletConfiguration = kubelet }, _host);
    }

    /// <param name="seeds">The initial backends; null for the host's own API server and the endpoint.</param>
    public StaticPod LoadBalancer(IReadOnlyList<string>? seeds, bool isControlPlane) =>
        new HostBalancer(_host)
        {
            GracePeriod = _cluster.VirtualAddressGracePeriod,
            BirdSocket = spec.State.HasBird ? new HostBird(_paths).Socket : null,
            Fronts =
            [
                .. _cluster
                    .ServedEndpoints.Where(endpoint => isControlPlane && endpoint.VirtualAddress is not null)
                    .Select(endpoint => (Address: endpoint.VirtualAddress!, endpoint.HostPort))
                    .DistinctBy(front => front.Address)
                    .OrderBy(front => front.Address, StringComparer.Ordinal),
            ],
        }.Pod(Seeds(seeds, isControlPlane));

    /// <summary>The endpoint takes the place of an old one. The host's own API server stays, even if it was that.</summary>
    private IReadOnlyList<string> Seeds(IReadOnlyList<string>? seeds, bool isControlPlane)
    {
        var own = _host.Address.WithPort(_cluster.ApiPort);
        var endpoint = _cluster.ControlPlaneEndpoint;
        if (seeds is null)
            return isControlPlane && own != endpoint ? [own, endpoint] : [endpoint];
        var old = seeds.Intersect(_cluster.AdditionalEndpoints.Select(other => other.HostPort)).ToList();
        return old.Count == 0 ? seeds : [.. seeds.Where(seed => seed == own || !old.Contains(seed)).Union([endpoint])];
    }

    private StaticPod Pod(string component, V1Pod? old)
    {
        var etcdUrls = spec.EtcdUrls
            ?? Flag("etcd-servers")
            ?? _cluster.ExternalEtcd?.Endpoints
            ?? [$"https://{_host.Address.WithPort(2379)}"];
        var pod = component switch
        {
            // It must never found a cluster. A member that has its data ignores the list.
            "etcd" when old is null => Etcd([(_host.Name, $"https://{_host.Address.WithPort(2380)}")], InitialClusterState.Existing),
            "etcd" => Etcd(
                [.. (Flag("initial-cluster") ?? []).Select(m => m.Split('=', 2)).Where(m => m.Length == 2).Select(m => (m[0], m[1]))],
                Flag("initial-cluster-state") is ["existing"] ? InitialClusterState.Existing : InitialClusterState.New
            ),
            EtcdHostRole.WitnessComponent => WitnessManifest.Of(_host),
            BackupSettings.Component => BackupController(BackupSettings.Of(old!), etcdUrls, Flag("s3-credentials") is not null),
            HostBalancer.Component => LoadBalancer(Flag("backends"), spec.IsControlPlane),
            HostProxy.Component => KubeProxy(),
            _ => ControlPlane(etcdUrls).Single(p => p.Component == component),
        };
        // A manifest that names no program means the kubelet's own: as long as that is the target, it need not name one.
        var namesProgram = spec.State.KubeletProgram != spec.Program || (old is not null && ManifestDifference.ProgramOf(old) is not null);
        return component != "etcd" && namesProgram ? pod with { Program = spec.Program } : pod;

        string[]? Flag(string name) => old is null ? null : ManifestDifference.FlagOf(old, name)?.Split(',');
    }

    private StaticPod Configured(StaticPod pod) =>
        (
            pod with
            {
                Volumes = [.. _cluster.Volumes.Where(volume => volume.Component == pod.Component)],
                Variables = [.. _cluster.Variables.Where(variable => variable.Component == pod.Component)],
                Patches = spec.Patches,
            }
        )
            .With(ManifestVersion.FlagsOf(pod.Component, spec.VersionOf?.Invoke(pod.Component) ?? _cluster.ServedVersion))
            .With(CisProfile.FlagsOf(pod.Component, _cluster, _paths))
            .With(pod.Component == "kube-apiserver" ? ServiceAccountIssuers.ArgumentsOf(_cluster) : _cluster.ArgumentsOf(pod.Component));

    private StaticPod WithAnnotationsOfOthers(StaticPod pod, V1Pod old)
    {
        var others = old.Metadata.Annotations?.ExceptBy(pod.Annotations.Keys.Concat(PatchedAnnotations(pod)), annotation => annotation.Key);
        return pod with { Annotations = pod.Annotations.Concat(others ?? []).ToDictionary() };
    }

    /// <summary>They go when their patch does.</summary>
    private IEnumerable<string> PatchedAnnotations(StaticPod pod)
    {
        if (spec.State.Patches?.Has(pod.Component) != true)
            return [];
        try
        {
            return ManifestDifference.Parse((pod with { Patches = spec.State.Patches }).Render()).Metadata.Annotations?.Keys ?? [];
        }
        catch (ClusterException)
        {
            return []; // An old patch that no longer fits must not keep its replacement out.
        }
    }
}
