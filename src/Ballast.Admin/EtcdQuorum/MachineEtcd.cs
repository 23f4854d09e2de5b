using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>
/// How a command on a control plane reaches the cluster's etcd, also while no API server answers: first through this host's manifests,
/// then through the member list.
/// </summary>
public sealed class MachineEtcd
{
    private readonly Host _host;
    private readonly ControlPlaneLayout _layout;
    private readonly bool _hasApiServer;
    private readonly TimeProvider _time;

    /// <exception cref="ClusterException">The host is not a control plane.</exception>
    public MachineEtcd(Host host, TimeProvider time)
        : this(host, new ControlPlaneLayout(host.Paths), time) { }

    /// <inheritdoc cref="MachineEtcd(Host, TimeProvider)"/>
    public MachineEtcd(ControlPlaneLayout layout, TimeProvider time)
        : this(layout.Host, layout, time) { }

    private MachineEtcd(Host host, ControlPlaneLayout layout, TimeProvider time)
    {
        _host = host;
        _layout = layout;
        _time = time;
        _hasApiServer = HostIdentity.IsControlPlane(host.Paths);
        if (!_hasApiServer && !host.Paths.RunsOnlyEtcd)
            throw new ClusterException($"{host.Name} is not a control plane: only control planes reach etcd", 2);
    }

    /// <summary>Where this host's own member is reached.</summary>
    public Uri Own => new($"https://{_host.Address.WithPort(2379)}");

    /// <summary>Whether etcd is on hosts of its own.</summary>
    public bool IsExternal => _layout.IsKubeadms ? !_layout.HasEtcdMember : !Servers.Contains(Own);

    /// <summary>The API server's client credentials for etcd or, without one, those of the health check.</summary>
    public EtcdTls Tls =>
        _hasApiServer ? new(Flag("etcd-cafile"), Flag("etcd-certfile"), Flag("etcd-keyfile")) : ClusterEtcd.TlsOf(_host.Paths);

    /// <summary>The members named in this host's manifest, as of when it joined.</summary>
    public IReadOnlyList<Uri> Named => [.. Servers.Union(InitialMembers(_layout))];

    /// <summary>The client URLs of the members in etcd's <c>--initial-cluster</c>. No other file of the host is read.</summary>
    public static IEnumerable<Uri> InitialMembers(ControlPlaneLayout layout)
    {
        var members = layout.FlagOf("etcd", "initial-cluster") ?? "";
        foreach (var member in members.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            var peerUrl = new Uri(member[(member.IndexOf('=', StringComparison.Ordinal) + 1)..]);
            yield return new($"https://{peerUrl.Host}:2379");
        }
    }

    /// <summary>Guards operations that modify etcd hosts.</summary>
    /// <param name="why">What is on those hosts, in one clause.</param>
    /// <param name="instead">What to do there.</param>
    /// <exception cref="ClusterException">Etcd is external.</exception>
    public void RefuseExternal(string why, string instead)
    {
        if (IsExternal)
            throw new ClusterException($"etcd is external ({string.Join(", ", Servers)}): {why}, so this command does not change them", 2)
            {
                Hint = instead,
            };
    }

    private IEnumerable<Uri> Servers => _hasApiServer ? Flag("etcd-servers").Split(',').Select(u => new Uri(u)) : [Own];

    /// <summary>A client for all known members; the caller disposes of it.</summary>
    public async Task<EtcdClient> ConnectAsync(CancellationToken cancel)
    {
        var known = Named.ToHashSet();
        // Try this host's own endpoints first: if the quorum was recreated without the others, they report the old cluster.
        foreach (var urls in new[] { Servers.ToList(), [.. known] })
        {
            using var first = ClusterEtcd.Connect(urls, Tls, _time);
            try
            {
                var members = (await first.Members.ListAsync(cancel)).SelectMany(m => m.ClientUrls).Select(u => new Uri(u)).ToList();
                // The names that an external etcd was given here may be the only ones that lead to it.
                return ClusterEtcd.Connect(
                    members.Count == 0 ? urls
                        : IsExternal ? [.. urls.Union(members)]
                        : members,
                    Tls,
                    _time
                );
            }
            catch (EtcdException)
            {
                // The others may answer.
            }
        }
        return ClusterEtcd.Connect([.. known], Tls, _time);
    }

    /// <summary>The client URL of every known member.</summary>
    public async Task<IReadOnlyList<string>> MembersAsync(CancellationToken cancel)
    {
        using var client = await ConnectAsync(cancel);
        return [.. client.Endpoints.Select(e => e.OriginalString).Order(StringComparer.Ordinal)];
    }

    private string Flag(string name) =>
        _layout.ApiServerFlag(name)
        ?? throw new ClusterException($"the manifest of the API server, {_host.Paths.Manifest("kube-apiserver")}, has no --{name}")
        {
            Hint = _layout.IsKubeadms
                ? $"state it: ballast etcd snapshot schedule --{name}"
                : "if there is no manifest, create it with: ballast init phase control-plane",
        };
}
