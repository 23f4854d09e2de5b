using Ballast.Client;
using k8s.Models;

namespace Ballast.ControllerManager.ReplicaSets;

/// <summary>Keeps as many pods of each ReplicaSet running as it asks for.</summary>
public sealed class ReplicaSetController(ControllerContext context)
    : ReplicaController<V1ReplicaSet>(context, "replicaset", context.Options.ConcurrentReplicaSetSyncs)
{
    private protected override V1ReplicaSet AsReplicaSet(V1ReplicaSet item) => item;

    private protected override V1ReplicaSet? WithStatus(V1ReplicaSet item, V1ReplicaSetStatus status) =>
        Json.SameStatus<V1ReplicaSet, V1ReplicaSetStatus>(item.Status, status) ? null : item with { Status = status };
}
