using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Admin.Adoption;

/// <summary>A control plane's etcd and API servers, whether kubeadm or Ballast runs them.</summary>
internal sealed class ControlPlanePeers(Host host, ClusterConfiguration cluster, TimeProvider time)
{
    private const string Check = "Quorum";

    public Uri Readyz => ReadyzOf(host.Address);

    /// <summary>A client of this host's member, or of the external ones.</summary>
    public EtcdClient Etcd() =>
        cluster.ExternalEtcd is { } external
            ? ClusterEtcd.Connect([.. external.Endpoints.Select(url => new Uri(url))], external.On(host.Paths), time)
            : ClusterEtcd.Connect([host], time);

    /// <summary>Objects if the cluster cannot spare this host for a minute. A host that is down already costs it nothing.</summary>
    /// <returns>This host's member; null if it has none, or that does not answer.</returns>
    public async Task<MemberStatus?> CheckAsync(AdoptionNotes notes, CancellationToken cancel)
    {
        var members = cluster.ExternalEtcd is null ? await MembersAsync(cancel) : [];
        var own = members.FirstOrDefault(member => member.PeerUrl == ClusterEtcd.PeerUrlOf(host) && member.Healthy);
        if (own is not null && MemberStatus.Problem(members, member => member != own) is { } problem)
            notes.Object(Check, $"{problem}, and this host's is about to restart");
        else if (own is not null && members.Count(member => !member.Learner) < 3)
            notes.Warn(Check, "etcd has fewer than three members, so the API is down while this one restarts; pods go on running");

        using var http = Hosts.Readyz.TrustingClient(host.Paths.Pki("ca.crt"));
        if (!await Hosts.Readyz.AnswersAsync(http, Readyz, cancel))
            return own;
        using var api = Api();
        var planes = await api.Resources<V1Node>().ListAsync(new(LabelSelector: NodeRoles.ControlPlaneLabel), cancel);
        foreach (var other in planes.Items.Where(node => node.Name() != host.Name))
        {
            var address = other.Status?.Addresses?.FirstOrDefault(entry => entry.Type == "InternalIP")?.Address;
            if (!IPAddress.TryParse(address, out var parsed) || !await Hosts.Readyz.AnswersAsync(http, ReadyzOf(parsed), cancel))
                notes.Object(Check, $"the API server of {other.Name()} is not ready, and this host's is about to restart");
        }
        return own;
    }

    /// <summary>An administrator's client of this host's own API server: the endpoint may need a while to find it.</summary>
    public ApiClient Api() =>
        ClientFactory.CreateDirect(host.Paths.Kubeconfig("admin.conf"), new(host.Address, cluster.ApiPort), "ballast");

    /// <summary>Whether a control plane other than this one runs Ballast's API server.</summary>
    public async Task<bool> IsAnotherAdoptedAsync(ApiClient api, CancellationToken cancel)
    {
        var nodes = (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items;
        var servers = await api.Resources<V1Pod>().ListAsync(new("kube-system", $"component={ManifestVersion.ApiServer}"), cancel);
        return Status.MirrorPods.Credible(servers.Items, nodes).Exists(pod => pod.Spec.NodeName != host.Name && IsBallasts(pod));
    }

    public static bool IsBallasts(V1Pod pod) => pod.Spec.Containers[0].Image.StartsWith("ballast/", StringComparison.Ordinal);

    /// <exception cref="ClusterException">etcd does not give one.</exception>
    public async Task SnapshotAsync(string file, CancellationToken cancel)
    {
        var draft = file + ".part";
        AtomicFile.Write(draft, "", AtomicFile.Secret);
        try
        {
            using var etcd = Etcd();
            await using (var content = File.OpenWrite(draft))
                await etcd.Maintenance.SnapshotAsync(etcd.Endpoints[0], content, cancel);
            File.Move(draft, file, overwrite: true);
        }
        catch (EtcdException refused)
        {
            throw new ClusterException($"nothing was changed, because etcd gives no snapshot: {refused.Message}");
        }
        finally
        {
            File.Delete(draft);
        }
    }

    /// <summary>The client URL of every member of a stacked etcd.</summary>
    /// <exception cref="EtcdException">This host's member does not answer.</exception>
    public async Task<IReadOnlyList<Uri>> MemberUrlsAsync(CancellationToken cancel)
    {
        using var own = Etcd();
        var urls = (await own.Members.ListAsync(cancel)).SelectMany(member => member.ClientUrls).Select(url => new Uri(url));
        return [.. urls.DefaultIfEmpty(own.Endpoints[0])];
    }

    private Uri ReadyzOf(IPAddress address) => new($"https://{address.WithPort(cluster.ApiPort)}/readyz");

    private async Task<IReadOnlyList<MemberStatus>> MembersAsync(CancellationToken cancel)
    {
        try
        {
            using var all = ClusterEtcd.Connect(await MemberUrlsAsync(cancel), host.Paths, time);
            return await new EtcdMembership(all, time).ListAsync(cancel);
        }
        catch (EtcdException unavailable) when (unavailable.Error == EtcdError.Unavailable)
        {
            return [];
        }
    }
}
