using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Discovery;
using Ballast.ControllerManager.Ownership;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.Disruption;

/// <summary>How many pods a pod's controller wants, and which object says so.</summary>
internal sealed record ControllerScale(string Uid, int Scale);

/// <summary>A pod's controller has no size. The message says why.</summary>
internal sealed class NoScaleException(string message) : Exception(message);

/// <summary>Finds the object whose size counts for a pod: the Deployment above a ReplicaSet, else the controller itself.</summary>
internal sealed class ScaleOfController(ControllerContext context)
{
    private readonly ResourceDiscovery _kinds = context.Discovery;
    private readonly Informer<V1ReplicaSet> _sets = context.Informers.For<V1ReplicaSet>();
    private readonly Informer<V1Deployment> _deployments = context.Informers.For<V1Deployment>();
    private readonly Informer<V1StatefulSet> _stateful = context.Informers.For<V1StatefulSet>();
    private readonly Informer<V1ReplicationController> _replication = context.Informers.For<V1ReplicationController>();

    /// <param name="pod">It has a controller.</param>
    /// <exception cref="NoScaleException">That is gone, or of a kind without a size.</exception>
    public async Task<ControllerScale> FindAsync(V1Pod pod, CancellationToken cancel)
    {
        var ns = pod.Metadata.NamespaceProperty;
        var controller = pod.Metadata.ControllerReference!;
        var found = KindOf(controller) switch
        {
            ("apps" or "extensions", "ReplicaSet") => OfReplicaSet(ns, controller),
            ("apps", "StatefulSet") when Same(_stateful.Store.Get(ns, controller.Name), controller) is { } set => new ControllerScale(
                controller.Uid,
                set.Spec.Replicas ?? 1
            ),
            ("", "ReplicationController") when Same(_replication.Store.Get(ns, controller.Name), controller) is { } set =>
                new ControllerScale(controller.Uid, set.Spec.Replicas ?? 1),
            _ => await OfScaleAsync(ns, controller, cancel),
        };
        return found ?? throw new NoScaleException($"found no controllers for pod \"{pod.Metadata.Name}\"");
    }

    private static (string Group, string Kind) KindOf(V1OwnerReference owner) => (GroupVersion.Parse(owner.ApiVersion).Group, owner.Kind);

    private ControllerScale? OfReplicaSet(string ns, V1OwnerReference controller)
    {
        if (Same(_sets.Store.Get(ns, controller.Name), controller) is not { } set)
            return null;
        return set.Metadata.ControllerReference is { } above && KindOf(above) is ("apps" or "extensions", "Deployment")
            ? Same(_deployments.Store.Get(ns, above.Name), above) is { } deployment
                ? new(above.Uid, deployment.Spec.Replicas ?? 1)
                : null
            : new(controller.Uid, set.Spec.Replicas ?? 1);
    }

    /// <summary>Any other kind, custom ones included, by its scale subresource.</summary>
    private async Task<ControllerScale?> OfScaleAsync(string ns, V1OwnerReference controller, CancellationToken cancel)
    {
        var resource = (await _kinds.FindReferencedAsync(controller.ApiVersion, controller.Kind, cancel))?.Resource
            ?? throw new NoScaleException($"no matches for kind \"{controller.Kind}\" in version \"{controller.ApiVersion}\"");
        try
        {
            var scale = await context.Client.GetScaleAsync(resource, ns, controller.Name, cancel);
            return scale.Metadata.Uid == controller.Uid ? new(controller.Uid, scale.Spec?.Replicas ?? 0) : null;
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            var served = await _kinds.ResourcesOfAsync(resource.GroupVersion, cancel);
            return served.Any(now => now.Resource == resource && now.Subresources.Contains("scale"))
                ? null
                : throw new NoScaleException($"{resource.GroupResource} does not implement the scale subresource");
        }
    }

    private static T? Same<T>(T? found, V1OwnerReference reference)
        where T : class, IKubernetesObject<V1ObjectMeta> => found?.Metadata.Uid == reference.Uid ? found : null;
}
