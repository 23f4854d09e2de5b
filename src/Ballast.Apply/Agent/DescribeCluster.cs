using System.Net;
using Ballast.Admin;
using Ballast.Admin.Certificates;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Phases;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Rotations;
using Ballast.Admin.Rotations.Keys;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.Apply.Facts;
using Ballast.Apply.Revocations;
using Ballast.Client;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.PodEncryption;
using k8s.Models;

namespace Ballast.Apply.Agent;

/// <summary>Compares the cluster of this control plane with the file, and changes nothing.</summary>
/// <param name="HasEtcdHosts">Whether an external etcd may be Ballast's. If not, its members are somebody else's concern.</param>
/// <param name="Cluster">Null to leave the configuration as it is.</param>
internal sealed record DescribeCluster(ClusterDocuments? Cluster, bool HasEtcdHosts) : Request<ClusterFacts>
{
    private const int KubeletPort = 10250;

    public IReadOnlyList<string> SkipPhases { get; init; } = [];

    /// <summary>Null to wait as long as a slow cluster takes.</summary>
    public TimeSpan? Deadline { get; init; }

    protected override async Task<ClusterFacts> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var deadline = new CancellationTokenSource(Deadline ?? Timeout.InfiniteTimeSpan, agent.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline.Token);
        return await DescribeAsync(agent, either.Token);
    }

    private async Task<ClusterFacts> DescribeAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var map = await ClusterObjects.FindMapAsync(api, cancel);
        var current = ClusterObjects.ConfigurationIn(map);
        var nodes = (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items;
        var members = current.ExternalEtcd is null || HasEtcdHosts ? await MembersAsync(agent, cancel) : [];
        var volumes = (await api.Resources<V1PersistentVolume>().ListAsync(ListScope.All, cancel)).Items;
        var hosts = await Task.WhenAll(
            nodes.Select(async node => await WithDataAsync(await HostOfAsync(node, members, cancel), node, volumes, api, cancel))
        );
        var role = current.ExternalEtcd is null ? ClusterFileRole.Witness : ClusterFileRole.Etcd;
        var alone = members.Where(member => hosts.All(host => host.Member?.Id != member.Id));
        var facts = Compared(
            current,
            new()
            {
                Name = current.ClusterName,
                Stored = ClusterObjects.Stored(current),
                StoredKubelet = await SharedKubeletConfiguration.FindAsync(api, cancel),
                History = await RecordApply.HistoryAsync(api, agent.Steps, cancel),
                Endpoint = current.ControlPlaneEndpoint,
                Endpoints = Cluster is null ? null : await new EndpointSurvey(agent, api, current).RunAsync(Cluster.Read(), cancel),
                Authorities = [.. Authorities.In(agent.Paths.Pki("ca.crt")), .. Authorities.In(agent.Paths.Pki("etcd/ca.crt"))],
                Hosts = [.. hosts, .. alone.Select(member => new KnownHost(member.Called, AddressOf(member), role, null, FactsOf(member)))],
                FormerNodes = [.. (await RevokeFormerNode.CertifiedAsync(agent, api, cancel)).Except(nodes.Select(node => node.Name()))],
                ExternalEtcd = current.ExternalEtcd?.Endpoints,
                OverridesEtcdServers = current.ApiServerArguments.Any(flag => flag.Key == ControlPlaneEtcd.Flag),
                NodeAddresses = await new NodeAddressRecord(api).ReadAsync(cancel),
                VerifiesKubelets = current.VerifiesKubelets,
                // With a lost key it is neither on nor off, so a file that says either gets its step.
                WireGuard = current.WireGuard ?? (LostSettings.WireGuard(map, nodes) is null ? WireGuardStage.Off : WireGuardStage.Send),
                RefusesKubelets =
                    KubeletVerification.Of(current, agent.Paths, api, agent.Time) is { } kubelets
                    && await kubelets.RefusedAsync(cancel) is not [],
                IsRotatingCas = await CaRotation.IsUnderWayAsync(api, cancel),
                AreSecretsEncrypted = await KeyRotation.AreSecretsEncryptedAsync(agent.Paths, api, cancel),
                Backups = await BackupSettingsMap.FindAsync(api, cancel),
            }
        );
        return facts with { Problems = [.. facts.Problems, .. await OfVersionAsync(current, agent, api, cancel)] };
    }

    internal ClusterFacts Compared(ClusterConfiguration current, ClusterFacts facts)
    {
        if (Cluster?.Read() is not { } wanted)
            return facts;
        if (wanted.WireGuard > WireGuardStage.Off && (current.PodNetworkDisabled || current.ProxyDisabled))
            return facts with { Problems = [$"networks.encryption: {ClusterConfiguration.WireGuardNeedsOwnNetwork}"] };

        // Steps of their own change BGP, the endpoint and where etcd is, before any upgrade.
        (facts, current) = (facts with { HasOtherBgp = wanted.Bgp != current.Bgp }, current with { Bgp = wanted.Bgp });
        if (facts.Endpoints is { } endpoints)
            current = current.WithEndpoint(endpoints.Wanted);
        if (HasEtcdHosts && (current.ExternalEtcd ?? wanted.ExternalEtcd) is not null)
            current = current.WithEtcdOf(wanted);
        try
        {
            return facts with
            {
                HasOtherConfiguration = ConfigurationChange.OfClusterFile(wanted).Changes(current),
                UntrustedIssuer = ServiceAccountIssuers.Untrusted(current, wanted),
                Staying = [.. ConfigurationChange.OfClusterFile(AddonPhase.Without(SkipPhases, wanted)).Staying(current)],
            };
        }
        catch (ClusterException fixedForLife)
        {
            return facts with { Problems = [fixedForLife.Message] };
        }
    }

    private async Task<string[]> OfVersionAsync(ClusterConfiguration current, HostAgent agent, ApiClient api, CancellationToken cancel)
    {
        if (Cluster?.Read() is not { KubernetesVersion: { } version } wanted || version == current.ServedVersion)
            return [];
        try
        {
            var host = new MachineHostSet(agent.Paths, agent.Program, agent.Time, agent.Kubeconfig);
            await new ClusterUpgrade(host, agent.Program, agent.Steps, agent.Time).CheckVersionAsync(api, current, wanted, cancel);
            return [];
        }
        catch (ClusterException refused)
        {
            return [refused.Hint is { } hint ? $"{refused.Message}; {hint}" : refused.Message];
        }
    }

    private static async Task<IReadOnlyList<MemberStatus>> MembersAsync(HostAgent agent, CancellationToken cancel)
    {
        using var etcd = await new MachineEtcd(HostIdentity.Read(agent.Paths), agent.Time).ConnectAsync(cancel);
        return await new EtcdMembership(etcd, agent.Time).AfterElectionAsync(cancel);
    }

    private static async Task<KnownHost> HostOfAsync(V1Node node, IReadOnlyList<MemberStatus> members, CancellationToken cancel)
    {
        var reported = node.Status?.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address;
        var address = IPAddress.TryParse(reported, out var parsed) ? parsed : null;
        var member = members.FirstOrDefault(m => AddressOf(m) == $"{address}" && (m.Name.Length == 0 || m.Name == node.Name()));
        return new(
            node.Name(),
            $"{address}",
            node.IsControlPlane || member is not null ? ClusterFileRole.ControlPlane : ClusterFileRole.Worker,
            new(
                node.IsReady && address is not null && await ListeningPort.AnswersAsync(address, KubeletPort, cancel),
                node.GetAnnotation(NodeCordon.UpgradeMark) is not null,
                LabelNodes.MetadataOf(node),
                LabelNodes.ManagedOf(node)
            ),
            member is null ? null : FactsOf(member)
        );
    }

    private static async Task<KnownHost> WithDataAsync(
        KnownHost host,
        V1Node node,
        IEnumerable<V1PersistentVolume> volumes,
        ApiClient api,
        CancellationToken cancel
    )
    {
        var facts = host.Node! with
        {
            IsCordoned = node.Spec?.Unschedulable == true,
            BadConditions = TurnWatch.BadConditionsOf(node),
            LocalVolumes = NodeData.LocalVolumes(node, volumes),
        };
        if (facts.IsAlive)
            return host with { Node = facts };
        var pods = await api.Resources<V1Pod>().ListAsync(new(FieldSelector: $"spec.nodeName={host.Name}"), cancel);
        var stateful = pods
            .Items.Where(pod => PodReplacement.WhyNotTwice(pod) is not null)
            .Select(pod => $"{pod.Namespace()}/{pod.Name()}");
        return host with { Node = facts with { StatefulPods = [.. stateful] } };
    }

    private static MemberFacts FactsOf(MemberStatus member) => new(member.Id, member.Healthy, member.Learner) { IsLeader = member.Leader };

    private static string AddressOf(MemberStatus member) => new Uri(member.PeerUrl).DnsSafeHost;
}
