using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Deployments;

/// <summary>Brings a Deployment's ReplicaSets to its template and size: rolling or by recreation, and reports how that goes.</summary>
public sealed class DeploymentController : ObjectController<V1Deployment>
{
    private readonly ResourceClient<V1ReplicaSet> _setClient;
    private readonly Informer<V1ReplicaSet> _sets;
    private readonly ControllerIndex<V1Pod> _podsByController;
    private readonly ReplicaSetWriter _writer;
    private readonly Rollout _rollout;

    public DeploymentController(ControllerContext context)
        : base(context, "deployment", context.Options.ConcurrentDeploymentSyncs)
    {
        _setClient = context.Client.Resources<V1ReplicaSet>();
        _sets = context.Informers.For<V1ReplicaSet>();
        var pods = context.Informers.For<V1Pod>();
        _podsByController = pods.ByController;
        _writer = new ReplicaSetWriter(_setClient, Client, context.Creations, context.Events, context.Time);
        _rollout = new Rollout(_writer);
        _sets.AddHandler(
            OnReplicaSet,
            (old, now) =>
            {
                OnFormerOwner(old, now);
                OnReplicaSet(now);
            },
            OnReplicaSet
        );
        pods.AddHandler(deleted: OnPodDeleted);
    }

    private void OnReplicaSet(V1ReplicaSet set)
    {
        if (OwnerOf(set) is { } owner)
            Queue.Add(ObjectKey.Of(owner));
        else if (set.Metadata.ControllerReference is null && set.Metadata.Labels is { Count: > 0 })
        {
            var those = Items.InNamespace(set.Metadata.NamespaceProperty);
            foreach (var deployment in those.Selecting(d => LabelSelector.From(d.Spec.Selector), set.Metadata.Labels))
                Queue.Add(deployment);
        }
    }

    private void OnFormerOwner(V1ReplicaSet old, V1ReplicaSet now)
    {
        if (old.Metadata.ControllerReference?.Uid != now.Metadata.ControllerReference?.Uid && OwnerOf(old) is { } former)
            Queue.Add(ObjectKey.Of(former));
    }

    /// <summary>A Deployment that recreates waits for the last old pod to go.</summary>
    private void OnPodDeleted(V1Pod pod)
    {
        if (
            pod.Metadata.ControllerReference is { Kind: "ReplicaSet" } controller
            && _sets.Store.Get(pod.Metadata.NamespaceProperty, controller.Name) is { } set
            && OwnerOf(set) is { IsRolling: false } deployment
        )
            Queue.Add(ObjectKey.Of(deployment));
    }

    private V1Deployment? OwnerOf(V1ReplicaSet set) =>
        set.Metadata.ControllerReference is { Kind: "Deployment" } owner
        && Items.Get(set.Metadata.NamespaceProperty, owner.Name) is { } deployment
        && deployment.Metadata.Uid == owner.Uid
            ? deployment
            : null;

    private protected override async Task SyncAsync(V1Deployment deployment, CancellationToken cancel)
    {
        if (LabelSelector.From(deployment.Spec.Selector).IsEverything)
        {
            Context.Events.Event(
                deployment,
                EventType.Warning,
                "SelectingAll",
                "This deployment is selecting all pods. A non-empty selector is required."
            );
            return;
        }
        var family = await FamilyOfAsync(deployment, cancel);
        if (deployment.Metadata.DeletionTimestamp is not null)
        {
            await ReportAsync(family, Progress.Status(deployment, family.Newest, family.All, Context.Now), cancel);
            return;
        }
        family = await NotePauseAsync(family, cancel);
        if (deployment.Spec.Paused == true || IsScaling(family))
        {
            family = await _rollout.ScaleAsync(family, cancel);
            if (deployment.Spec.Paused == true)
                await _writer.CleanUpAsync(family, cancel);
            await ReportAsync(family, Progress.Status(family.Deployment, family.Newest, family.All, Context.Now), cancel);
            return;
        }
        family = deployment.IsRolling
            ? await _rollout.RollAsync(family, cancel)
            : await _rollout.RecreateAsync(family, OldPodsRun(family), cancel);
        var status = Progress.RolloutStatus(family.Deployment, family.Newest, family.All, Context.Now);
        await ReportAsync(family, status, cancel);
        if (Progress.UntilDeadline(family.Deployment, status, Context.Now) is { } wait)
            Queue.AddAfter(ObjectKey.Of(deployment), (wait > TimeSpan.Zero ? wait : TimeSpan.Zero) + TimeSpan.FromSeconds(1));
    }

    private async Task<Family> FamilyOfAsync(V1Deployment deployment, CancellationToken cancel)
    {
        var ns = deployment.Metadata.NamespaceProperty;
        var selector = LabelSelector.From(deployment.Spec.Selector);
        var claims = new Claims<V1ReplicaSet>(_setClient, async c => await Client.FindAsync(ns, deployment.Metadata.Name, c));
        var cached = Family.Of(deployment, await claims.ClaimAsync(deployment, selector, _sets.Store.InNamespace(ns), cancel));
        if (!IsScaling(cached) || cached.Active.Count == 1)
            return cached;

        // Proportional scaling must not rest on the cache, because no later sync corrects it. Sets of 8 and 5 pods that may have 33
        // become 20 and 13. If the cache still shows 3 for the second, the first gets 25. That write has no conflict, so it stays.
        var current = await _setClient.ListAsync(new ListScope(ns, selector.ToString()), cancel);
        return Family.Of(deployment, current.Items.Where(set => set.Metadata.IsControlledBy(deployment)));
    }

    /// <summary>A ReplicaSet with pods that was last written for another size of the Deployment.</summary>
    private static bool IsScaling(Family family) =>
        family.Active.Any(s => Annotations.Desired(s) is { } desired && desired != family.Deployment.Desired);

    private bool OldPodsRun(Family family) => family.Old.SelectMany(s => _podsByController[s]).Any(p => !p.IsTerminal);

    /// <summary>The progress deadline is suspended while paused. The condition records that, and the deadline restarts on resume.</summary>
    private async Task<Family> NotePauseAsync(Family family, CancellationToken cancel)
    {
        var deployment = family.Deployment;
        var known = deployment.Status.Condition(Conditions.Progressing);
        if (!deployment.HasProgressDeadline || known?.Reason == Conditions.TimedOut)
            return family;
        var paused = deployment.Spec.Paused == true;
        var noted = known?.Reason == Conditions.Paused;
        if (paused == noted)
            return family;
        var condition = paused
            ? Conditions.Make(Conditions.Progressing, "Unknown", Conditions.Paused, "Deployment is paused", Context.Now)
            : Conditions.Make(Conditions.Progressing, "Unknown", Conditions.Resumed, "Deployment is resumed", Context.Now);
        var old = deployment.Status ?? new();
        var status = old with { Conditions = Conditions.With(old.Conditions, condition) };
        return family with { Deployment = await Client.UpdateStatusAsync(deployment with { Status = status }, cancel) };
    }

    private Task ReportAsync(Family family, V1DeploymentStatus status, CancellationToken cancel) =>
        Json.SameStatus<V1Deployment, V1DeploymentStatus>(family.Deployment.Status, status)
            ? Task.CompletedTask
            : Client.ReportAsync(family.Deployment with { Status = status }, cancel);
}
