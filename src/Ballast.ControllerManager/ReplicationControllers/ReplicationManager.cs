using Ballast.Client;
using Ballast.ControllerManager.ReplicaSets;
using k8s.Models;

namespace Ballast.ControllerManager.ReplicationControllers;

/// <summary>Keeps as many pods of each ReplicationController running as it asks for.</summary>
public sealed class ReplicationManager(ControllerContext context)
    : ReplicaController<V1ReplicationController>(context, "replicationmanager", context.Options.ConcurrentReplicationControllerSyncs)
{
    private protected override V1ReplicaSet AsReplicaSet(V1ReplicationController item) =>
        new()
        {
            ApiVersion = item.ApiVersion,
            Kind = item.Kind,
            Metadata = item.Metadata,
            Spec = new()
            {
                MinReadySeconds = item.Spec.MinReadySeconds,
                Replicas = item.Spec.Replicas,
                // An empty selector would match all pods, as it does for a ReplicaSet.
                Selector = item.Spec.Selector is { Count: > 0 } labels ? new() { MatchLabels = labels } : null,
                Template = item.Spec.Template,
            },
            Status = item.Status is { } status
                ? new()
                {
                    Replicas = status.Replicas,
                    Conditions = status
                        .Conditions?.Select(c => new V1ReplicaSetCondition
                        {
                            Type = c.Type,
                            Status = c.Status,
                            Reason = c.Reason,
                            Message = c.Message,
                            LastTransitionTime = c.LastTransitionTime,
                        })
                        .ToList(),
                }
                : null,
        };

    private protected override V1ReplicationController? WithStatus(V1ReplicationController item, V1ReplicaSetStatus status)
    {
        var next = new V1ReplicationControllerStatus
        {
            Replicas = status.Replicas,
            FullyLabeledReplicas = status.FullyLabeledReplicas,
            ReadyReplicas = status.ReadyReplicas,
            AvailableReplicas = status.AvailableReplicas,
            ObservedGeneration = status.ObservedGeneration,
            Conditions = status
                .Conditions?.Select(c => new V1ReplicationControllerCondition
                {
                    Type = c.Type,
                    Status = c.Status,
                    Reason = c.Reason,
                    Message = c.Message,
                    LastTransitionTime = c.LastTransitionTime,
                })
                .ToList(),
        };
        return Json.SameStatus<V1ReplicationController, V1ReplicationControllerStatus>(item.Status, next)
            ? null
            : item with
            {
                Status = next,
            };
    }
}
