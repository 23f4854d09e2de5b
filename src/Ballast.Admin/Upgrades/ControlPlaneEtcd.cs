using System.Text.RegularExpressions;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Rollouts;
using Ballast.Client;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// Changes where a running control plane finds etcd, and whether it has a member itself. Its kubelet and its pods keep running. Each change
/// is safe to repeat, and its caller holds the change lock.
/// </summary>
public sealed partial class ControlPlaneEtcd(Host host, ISteps steps, TimeProvider time)
{
    public const string Flag = "etcd-servers";

    private static readonly string[] Clients = ["kube-apiserver", BackupSettings.Component];

    /// <summary>The <c>--etcd-servers</c> of each of a host's components.</summary>
    public static IReadOnlyList<string[]> ServersOn(HostPaths paths) =>
        [
            .. from component in Clients
            let pod = HostManifests.Find(paths, component)
            where pod is not null
            select ManifestDifference.FlagOf(pod, Flag)?.Split(',') ?? [],
        ];

    /// <summary>Changes them without a rollout, while the components are stopped.</summary>
    public static void SetServersOn(HostPaths paths, IEnumerable<string> members)
    {
        foreach (var file in Clients.Select(paths.Manifest).Where(File.Exists))
            AtomicFile.Write(file, Servers().Replace(File.ReadAllText(file), string.Join(',', members)), File.GetUnixFileMode(file));
    }

    /// <summary>Also while it has only begun to join, or to leave.</summary>
    public static bool HasMemberOn(HostPaths paths) => File.Exists(paths.Manifest("etcd")) || MemberRecord.Exists(paths);

    /// <summary>Joins as a new control plane does. The host must have the key of etcd's CA.</summary>
    /// <param name="stacked">The configuration that the cluster is to have.</param>
    public async Task AddMemberAsync(ClusterConfiguration stacked, string program, CancellationToken cancel)
    {
        using var context = new PhaseContext(stacked, host, new(), program, steps, time)
        {
            IsControlPlane = false,
            ExternalMembers = [.. (await new MachineEtcd(host, time).MembersAsync(cancel)).Select(url => new Uri(url))],
        };
        EtcdPurgeGuard.Write(host.Paths);
        await HostPhases.RunAsync([new CertsPhase(), new CheckEtcdPhase(), new EtcdJoinPhase()], context, cancel);
    }

    /// <summary>Takes its member out of the quorum, and keeps the data beside the data directory.</summary>
    /// <exception cref="ClusterException">Its API server still uses the member, or the others would have no quorum.</exception>
    public async Task RemoveMemberAsync(CancellationToken cancel)
    {
        var reach = new MachineEtcd(host, time);
        if (!reach.IsExternal)
            throw new ClusterException($"the API server of {host.Name} still uses its own etcd member, so that is kept");
        using var etcd = await reach.ConnectAsync(cancel);
        var membership = new EtcdMembership(etcd, time);
        var local = new LocalMember(host, time);
        if ((await membership.AfterElectionAsync(cancel)).FirstOrDefault(m => m.PeerUrl == ClusterEtcd.PeerUrlOf(host)) is { } own)
            await membership.RemoveAsync(own.Id, cancel);
        await local.StopAsync(hint: null, cancel);
        if (local.SetAside() is { } kept)
            steps.Warn($"the data of the former etcd member is kept in {kept}");
        MemberRecord.Forget(host.Paths);
    }

    /// <summary>Restarts etcd's clients with other members, once the other API servers are ready.</summary>
    /// <param name="members">The client URLs of all.</param>
    /// <param name="ofApiServer">Those that the API server uses.</param>
    /// <exception cref="ClusterException">One does not answer this host, or a component did not come back.</exception>
    public async Task UseAsync(
        IReadOnlyList<string> members,
        IReadOnlyList<string> ofApiServer,
        string kubeconfig,
        CancellationToken cancel
    )
    {
        await RequireReachedAsync(ofApiServer, cancel);
        using var api = ClientFactory.Create(kubeconfig, "ballast");
        var scope = await RolloutScope.OfAsync(host, new(), api, time, cancel) with { Kubeconfig = kubeconfig };
        await new HostRollout(host, scope, time).RunAsync(
            (component, manifest) =>
                Clients.Contains(component)
                    ? Servers().Replace(manifest, string.Join(',', component == Clients[0] ? ofApiServer : members))
                    : manifest,
            cancel
        );
    }

    /// <summary>An API server that loses etcd could not even be told to go back, if it is the only one.</summary>
    private async Task RequireReachedAsync(IReadOnlyList<string> urls, CancellationToken cancel)
    {
        using var etcd = ClusterEtcd.Connect([.. urls.Select(url => new Uri(url))], new MachineEtcd(host, time).Tls, time);
        var answers = await Task.WhenAll(etcd.Endpoints.Select(url => EtcdMembership.AskAsync(etcd, url, cancel)));
        if (answers.Count(status => status is { IsLearner: false }) <= urls.Count / 2)
            throw new ClusterException($"{host.Name} reaches too few of {string.Join(", ", urls)}, so its API server keeps its members")
            {
                Hint = "control planes must reach port 2379 of every member",
            };
    }

    [GeneratedRegex($"""(?<=--{Flag}=)[^\s"']+""")]
    private static partial Regex Servers();
}
