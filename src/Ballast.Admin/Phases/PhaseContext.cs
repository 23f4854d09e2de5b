using System.Net;
using Ballast.Admin.Bird;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Client;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Phases;

/// <summary>What the phases of one host work with.</summary>
/// <param name="settings">The host's own settings.</param>
/// <param name="program">Full path of the ballast executable, which the host's daemon runs.</param>
public sealed class PhaseContext(
    ClusterConfiguration cluster,
    Host host,
    HostConfiguration settings,
    string program,
    ISteps steps,
    TimeProvider time
) : IDisposable
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

    private ApiClient? _admin;

    public ClusterConfiguration Cluster { get; } = cluster;

    public Host Host { get; } = WithDataDir(host, cluster);

    public HostPaths Paths => Host.Paths;

    public HostConfiguration Settings { get; } = settings;

    public string Program { get; } = program;

    public ISteps Steps { get; } = steps;

    public TimeProvider Time { get; } = time;

    public HostFiles Files { get; } = new(cluster, WithDataDir(host, cluster), time) { NewPatches = settings.Patches };

    /// <summary>Whether no file stands behind <see cref="Cluster"/>, but only flags and defaults.</summary>
    public bool HasOnlyDefaults { get; init; }

    /// <summary>Does the host run a control plane?</summary>
    public bool IsControlPlane { get; init; } = true;

    /// <summary>Does it have an etcd member?</summary>
    public bool HasEtcd { get; init; } = cluster.ExternalEtcd is null;

    /// <summary>Does it register a node? A host with etcd alone does not: its kubelet runs its manifests and nothing else.</summary>
    public bool IsNode { get; init; } = true;

    /// <summary>Null if the host runs no BIRD.</summary>
    public BirdConfiguration? Bgp => IsNode ? BirdConfiguration.Of(Cluster, IsControlPlane, Settings.Zone) : null;

    /// <summary>On a host of an external etcd: the client URLs of the members that it joins. Null on any other host.</summary>
    public IReadOnlyList<Uri>? ExternalMembers { get; init; }

    /// <summary>Null on a machine, which cannot reach the other hosts.</summary>
    public Neighbours? Neighbours { get; init; }

    /// <summary>
    /// The members that this host connects to, by their client URLs: its own and those that can be reached from here, or the external ones.
    /// </summary>
    public IReadOnlyList<string> EtcdUrls =>
        Cluster.ExternalEtcd?.Endpoints
        ?? [.. (Neighbours?.EtcdHosts ?? []).Union(HasEtcd ? [Host] : []).Select(h => $"https://{h.Address.WithPort(2379)}")];

    /// <summary>How long a phase may wait for something.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(4);

    /// <summary>The running phase, or what it is waiting for: <c>kube-apiserver@cp1</c>. Empty between phases.</summary>
    public string Waiting { get; set; } = "";

    /// <summary>The fence of a caller that holds the change lock; null if the phases must take the lock themselves.</summary>
    public WriteFence? Fence { get; init; }

    /// <summary>Tokens that <c>bootstrap-token</c> makes.</summary>
    public IReadOnlyList<BootstrapToken> Tokens { get; init; } = [];

    /// <summary>What <c>upload-certs</c> encrypts with and <c>download-certs</c> decrypts with; null for neither.</summary>
    public CertificateKey? CertificateKey { get; init; }

    /// <summary>The bootstrap token of a joining host.</summary>
    public BootstrapToken? JoinToken { get; init; }

    /// <summary>How a joining host found the cluster.</summary>
    public ClusterInfo? Discovered { get; init; }

    /// <summary>
    /// The API, through its endpoint, as this control plane's administrator. The first one starts as the super-admin, because nobody
    /// else has a role yet.
    /// </summary>
    public ApiClient Admin =>
        _admin ??= ClientFactory.Create(
            File.Exists(Paths.Kubeconfig("super-admin.conf")) ? Paths.Kubeconfig("super-admin.conf") : Paths.Kubeconfig("admin.conf"),
            "ballast",
            Fence
        );

    /// <summary>Waits until the host's own load balancer accepts connections, since local components reach the API through it.</summary>
    /// <exception cref="ClusterException">The wait timed out.</exception>
    public async Task BalancerAsync(CancellationToken cancel)
    {
        if (!File.Exists(Paths.Manifest(HostBalancer.Component)))
            return;
        Waiting = $"{HostBalancer.Component}@{Host.Name}";
        var poll = new Poll(PollEvery, Timeout, Time);
        if (!await poll.UntilAsync(() => ListeningPort.AnswersAsync(Host.Address, HostBalancer.Port, cancel), cancel))
            throw new ClusterException($"the load balancer of {Host.Name} did not start {poll.Within}")
            {
                Hint = $"check the kubelet's log: {Paths.LogHint("kubelet")}",
            };
        if (
            IsControlPlane
            && Neighbours is null
            && Bgp is not null
            && Cluster.VirtualAddress is { } vip
            && VirtualAddress.OnThisHost(vip) is null
        )
            await RoutedAddressAsync(vip, poll, cancel);
    }

    /// <summary>When the address comes to this host, the connections that it had to another host at that address break.</summary>
    private async Task RoutedAddressAsync(IPAddress vip, Poll poll, CancellationToken cancel)
    {
        if (!await poll.UntilAsync(() => RoutedAddress.IsHere(vip), cancel))
            throw new ClusterException($"the load balancer of {Host.Name} did not announce {vip} {poll.Within}")
            {
                Hint = $"check its log below {Paths.Logs}/pods",
            };
        _admin?.Dispose();
        _admin = null;
    }

    public void Dispose() => _admin?.Dispose();

    // A member that has its manifest stays where it is.
    private static Host WithDataDir(Host host, ClusterConfiguration cluster) =>
        cluster.EtcdDataDir == ClusterConfiguration.DefaultEtcdDataDir || File.Exists(host.Paths.Manifest("etcd"))
            ? host
            : host with
            {
                Paths = host.Paths with { EtcdDataDir = cluster.EtcdDataDir },
            };
}
