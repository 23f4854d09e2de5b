using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Rollouts;
using Ballast.Client;
using Ballast.Etcd;

namespace Ballast.Admin.Phases;

/// <summary>Makes this host's etcd a member of the quorum, under the change lock; hosts that join at once wait for each other.</summary>
internal sealed class EtcdJoinPhase : IPhase
{
    public string Name => "etcd-join";

    public string Title => "Join the etcd quorum";

    public IEnumerable<string> Writes(PhaseContext context) =>
        !context.HasEtcd
            ? []
            : [context.Paths.Manifest("etcd"), context.Paths.EtcdData + "/", $"etcd member {ClusterEtcd.PeerUrlOf(context.Host)}"];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        if (!context.HasEtcd)
            return "etcd is external";
        // If the members bootstrap together there is no quorum to join.
        if (context.Neighbours?.EtcdHosts.Contains(context.Host) == true)
            return await new EtcdPhase().RunAsync(context, cancel);
        // Without an API there is no lock, but etcd admits one learner at a time.
        if (context.Fence is not null || context.ExternalMembers is not null)
            return await JoinAsync(context, cancel);
        await context.BalancerAsync(cancel);
        return await ChangeLock.HoldAsync(
            context.Paths.Kubeconfig("admin.conf"),
            "ballast join",
            context.Steps,
            context.Time,
            (_, token) => JoinAsync(context, token),
            cancel,
            context.Timeout
        );
    }

    private static async Task<string> JoinAsync(PhaseContext context, CancellationToken cancel)
    {
        using var etcd = await ConnectAsync(context, context.ExternalMembers is null ? context.Admin : null, cancel);
        var join = new MemberJoin(etcd, context.Host, context.Files.Etcd, context.Steps, context.Time);
        return $"{await join.RunAsync(context.Timeout, cancel)} voting members";
    }

    /// <summary>A client of the members that are there; the caller disposes of it.</summary>
    internal static async Task<EtcdClient> ConnectAsync(PhaseContext context, ApiClient? api, CancellationToken cancel) =>
        context.Neighbours is { } neighbours
            ? ClusterEtcd.Connect(neighbours.EtcdHosts, context.Time)
            : ClusterEtcd.Connect(
                context.ExternalMembers ?? await MembersAsync(api!, context.Host.Name, cancel),
                context.Paths,
                context.Time
            );

    private static async Task<IReadOnlyList<Uri>> MembersAsync(ApiClient api, string except, CancellationToken cancel) =>
        await ClusterEtcd.MembersOfAsync(api, except, cancel) is { Count: > 0 } members
            ? members
            : throw new ClusterException($"no etcd member was found on the nodes with the label {NodeRoles.ControlPlaneLabel}")
            {
                Hint = "see where etcd runs: kubectl get pods -n kube-system -l component=etcd -o wide",
            };
}
