using Ballast.Admin;
using Ballast.Client;
using Ballast.Drills.Recordings;
using Ballast.Drills.Workloads;
using k8s;
using k8s.Models;

namespace Ballast.Drills.Stages;

/// <summary>Records who leads and what is up. Each part is asked on its own, so one that hangs does not hide the others.</summary>
internal sealed class Observer(Target target, Recording seen) : IAsyncDisposable
{
    private const double Pause = 0.3;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1.5);
    private static readonly string[] GivenUp =
    [
        "node.kubernetes.io/not-ready",
        "node.kubernetes.io/unreachable",
        "node.kubernetes.io/out-of-service",
    ];
    private readonly Loops _loops = new(seen, target.Time);

    public void Start()
    {
        Follow<V1Lease>(ListScope.One("kube-system", Target.Scheduler), Leader);
        Follow<V1Lease>(ListScope.One("kube-system", Target.ControllerManager), Leader);
        Follow<V1Node>(ListScope.All, Node);
        foreach (var member in target.Layout.Etcd)
            Poll(StateChange.Members, member.Name, cancel => MemberAsync(new(member.Endpoint), cancel));
        foreach (var balancer in target.Cluster.Balancers)
            Poll(StateChange.Balancers, balancer, cancel => BalancerAsync(balancer, cancel));
        if (target.Cluster.AddressCandidates.Count > 1)
            Poll(StateChange.Endpoint, "holder", _ =>
                Task.FromResult(target.Cluster.AddressHolder is { } host ? (host, Tone.Leading) : ("nobody", Tone.Bad))
            );
    }

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private void Node(V1Node node)
    {
        seen.Observe(StateChange.Nodes, node.Metadata.Name, node.Readiness, node.IsReady ? Tone.Good : Tone.Bad);
        var taints = string.Join(", ", (node.Spec?.Taints ?? []).Where(t => t.Effect == "NoExecute").Select(t => t.Key).Intersect(GivenUp));
        seen.Observe(StateChange.Taints, node.Metadata.Name, taints, taints.Length == 0 ? Tone.Good : Tone.Degraded);
    }

    private void Leader(V1Lease lease)
    {
        var name = lease.Metadata.Name;
        var holder = lease.Spec.HolderIdentity;
        if (string.IsNullOrEmpty(holder))
        {
            seen.Observe(StateChange.Leaders, name, "nobody", Tone.Bad);
            return;
        }

        var term = lease.Spec.LeaseTransitions ?? 0;
        seen.Observe(StateChange.Leaders, name, $"{holder.Split('_')[0]} (term {term})", Tone.Leading);
        seen.Identify($"term {term} of {name}{(seen.Epoch > 0 ? " after the restore" : "")}", holder, "the drill");
    }

    private async Task<(string, Tone)> MemberAsync(Uri member, CancellationToken cancel) =>
        await target.Etcd.Maintenance.StatusAsync(member, cancel) switch
        {
            { Leader: 0 } => ("no leader", Tone.Degraded),
            { Errors.Count: > 0 } => ("alarm", Tone.Degraded),
            { IsLearner: true } => ("learner", Tone.Degraded),
            { IsLeader: true } => ("leader", Tone.Leading),
            _ => ("follower", Tone.Good),
        };

    private async Task<(string, Tone)> BalancerAsync(string balancer, CancellationToken cancel)
    {
        if (await target.Cluster.BackendsAsync(balancer, cancel) is not { } backends)
            return ("standby", Tone.Good);
        foreach (var (host, state) in backends)
        {
            seen.Observe(
                StateChange.Backends,
                host,
                state,
                state switch
                {
                    "Ready" => Tone.Good,
                    "NotReady" => Tone.Degraded,
                    _ => Tone.Bad,
                }
            );
        }

        return ("holds the endpoint", Tone.Leading);
    }

    private void Poll(string group, string part, Func<CancellationToken, Task<(string, Tone)>> ask) => _loops.Repeat(Pause, async stop =>
        {
            var state = "no answer";
            var tone = Tone.Bad;
            await Outage.OfAsync(async cancel => (state, tone) = await ask(cancel), Timeout, target.Time, stop);
            if (!stop.IsCancellationRequested)
                seen.Observe(group, part, state, tone);
        });

    private void Follow<T>(ListScope scope, Action<T> observe)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var follower = new Follower<T>(
            target.Api.Resources<T>(),
            scope,
            list => list.Items.ToList().ForEach(observe),
            change =>
            {
                if (change.Type != Client.WatchEventType.Bookmark)
                    observe(change.Object);
            }
        );
        _loops.Repeat(Pause, follower.FollowAsync);
    }
}
