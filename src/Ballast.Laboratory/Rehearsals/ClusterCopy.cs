using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Pki;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.Copies;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.Laboratory.ClusterFiles;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Hosts;
using Ballast.Laboratory.Network;
using k8s.Models;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>A cluster of <c>up</c> with a backup's objects: one control plane, with CAs of its own, that takes no workload.</summary>
internal sealed class ClusterCopy : IDisposable
{
    /// <summary>Also the name of its Node.</summary>
    public const string HostName = "upgrade-rehearsal";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Those who hold them are not in the copy, and their successors would wait.</summary>
    private static readonly string[] Claims =
    [
        "masterleases/",
        "leases/kube-system/kube-controller-manager",
        "leases/kube-system/kube-scheduler",
        $"leases/kube-system/{ChangeLock.LeaseName}",
    ];

    private readonly RehearsalFolder _folder;
    private readonly SnapshotCopy _snapshot;
    private readonly ClusterDirectory _directory;
    private readonly ClusterSpec _spec;
    private readonly HashSet<string> _leftOut;
    private readonly string? _rootCa;
    private readonly string _program;
    private readonly TimeProvider _time;
    private ApiClient? _api;

    /// <param name="cluster">The configuration in the backup.</param>
    /// <param name="program">Full path of the ballast executable.</param>
    public ClusterCopy(
        RehearsalFolder folder,
        SnapshotCopy snapshot,
        StoredState backup,
        ClusterConfiguration cluster,
        string program,
        TimeProvider time
    )
    {
        _folder = folder;
        _snapshot = snapshot;
        _program = program;
        _time = time;
        _directory = new(folder.Path, "copy");
        _rootCa = WriteRootCa(backup);
        _spec = SpecOf(CopiedConfiguration.Of(cluster, snapshot.Prefix, _rootCa));
        _leftOut = [.. Claims, .. backup.Items.Values.Where(IsLeftOut).Select(item => item.Key)];
        Seed = backup with { Items = backup.Items.Where(item => !_leftOut.Contains(item.Key)).ToDictionary() };
    }

    /// <summary>The objects that it starts with.</summary>
    public StoredState Seed { get; }

    /// <summary>With every permission.</summary>
    public ApiClient Api => _api ??= ClientFactory.Create(_directory.OperatorKubeconfig(_spec), "ballast");

    private Host Host => _directory.HostOf(_spec.Hosts[0]);

    /// <exception cref="ClusterException">It does not become ready.</exception>
    public async Task<string> UpAsync(CancellationToken cancel)
    {
        _directory.Save(_spec);
        await _snapshot.SeedAsync(Host, _leftOut, _folder.Path, _time, cancel);
        if (File.Exists(_folder.Keys))
            AtomicFile.Write(Host.Paths.Pki(EncryptionKeys.FileName), await File.ReadAllTextAsync(_folder.Keys, cancel), AtomicFile.Secret);
        try
        {
            await new ClusterUp(_directory, _program, new Substeps(warn: _ => { }), _time).RunAsync(
                new(),
                new HashSet<string>(),
                StartTimeout,
                cancel
            );
        }
        catch (ClusterException failed)
        {
            // Its hint leads to a folder that is about to be removed.
            throw new ClusterException($"the copy does not come up: {failed.Message}{LastWords()}");
        }
        // An upgrade writes the manifests from this. With fencing, the only host would reset itself while its API server restarts.
        var own = _spec.Configuration with { LoadBalancerServices = null, Fencing = new(Enabled: false) };
        await ClusterObjects.ChangeConfigurationAsync(Api, own, cancel);
        return $"Kubernetes {_spec.KubernetesVersion}, {Seed.Of("nodes").Count()} hollow nodes";
    }

    /// <summary>Runs <c>upgrade apply</c>.</summary>
    /// <param name="wanted">What the cluster itself would get.</param>
    /// <exception cref="ClusterException">It is refused, or has failed and is undone.</exception>
    public Task ChangeAsync(ClusterConfiguration wanted, bool force, ISteps steps, CancellationToken cancel) =>
        new ClusterUpgrade(new LabHostSet(_directory, _program, _time), _program, steps, _time).ApplyAsync(
            new(CopiedConfiguration.Of(wanted, _snapshot.Prefix, _rootCa), []) { Force = force },
            cancel
        );

    /// <inheritdoc cref="Settling.WaitAsync"/>
    public async Task<string?> SettleAsync(CancellationToken cancel)
    {
        using var etcd = _directory.ConnectEtcd(_spec, _time);
        return await new Settling(Host, etcd, _snapshot.Prefix, _time).WaitAsync(cancel);
    }

    public void Dispose() => _api?.Dispose();

    /// <summary>
    /// An API server does not become ready with an object that it cannot read. The pods of the real control planes would hold back the
    /// upgrade, which keeps the rules for version skew with them.
    /// </summary>
    private static bool IsLeftOut(StoredItem item) =>
        item.Unreadable is not null
        || (
            item.Key.StartsWith("pods/kube-system/", StringComparison.Ordinal)
            && item.ToDocument() is var pod
            && pod.Labels?.StringAt("tier") == "control-plane"
            && pod.Annotations?.ContainsKey("kubernetes.io/config.mirror") == true
        );

    /// <summary>Otherwise the copy's controllers would publish its own CA in every namespace.</summary>
    private string? WriteRootCa(StoredState backup)
    {
        if (backup.Find("configmaps/kube-system/kube-root-ca.crt")?.As<V1ConfigMap>().Data?.TryGetValue("ca.crt", out var pem) != true)
            return null;
        AtomicFile.Write(_folder.Below("root-ca.crt"), pem!, AtomicFile.Public);
        return _folder.Below("root-ca.crt");
    }

    private ClusterSpec SpecOf(ClusterConfiguration cluster)
    {
        var host = new ClusterHost(HostName, HostRole.ControlPlane, $"{HostRange.Loopback}.{SubnetClaims.First}.11", "");
        var options = new ClusterOptions
        {
            Name = _directory.Name,
            KubernetesVersion = cluster.ServedVersion,
            ControlPlanes = 1,
            Workers = 0,
            LoadBalancer = LoadBalancerKind.External,
            ControlPlaneEndpoint = $"{host.Address}:{ClusterConfiguration.DefaultPort}",
        };
        var kubelet = new KubeletFlags([new("register-with-taints", "upgrade.ballast.dev/rehearsal=:NoSchedule")], HasOwnTaints: true);
        return ClusterSpec.Create(options, SubnetClaims.First).Running(PodRuntime.Hollow) with
        {
            Hosts = [host],
            FromFile = new(cluster.Render(), null, null, new Dictionary<string, KubeletFlags> { [HostName] = kubelet }),
        };
    }

    /// <summary>The end of the log of the component that has been started last, which is the one that keeps crashing.</summary>
    private string LastWords() =>
        new DirectoryInfo(Path.Combine(Host.Paths.Logs, "pods")) is { Exists: true } logs
        && logs.EnumerateFiles("*.log", SearchOption.AllDirectories).MaxBy(file => file.CreationTimeUtc) is { } log
        && File.ReadLines(log.FullName).LastOrDefault() is { } line
            ? $"; {log.Directory!.Name} says: {line}"
            : "";
}
