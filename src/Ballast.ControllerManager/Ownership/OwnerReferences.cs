using Ballast.Client.Informers;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Ownership;

/// <summary>Helpers for controller references.</summary>
public static class OwnerReferences
{
    extension(V1ObjectMeta metadata)
    {
        /// <summary>The owner that manages this object; there is at most one.</summary>
        public V1OwnerReference? ControllerReference
        {
            get
            {
                foreach (var owner in metadata.OwnerReferences ?? [])
                {
                    if (owner.Controller == true)
                        return owner;
                }
                return null;
            }
        }

        public bool IsControlledBy(IKubernetesObject<V1ObjectMeta> owner) =>
            metadata.ControllerReference?.Uid == owner.Metadata.Uid && metadata.NamespaceProperty == owner.Metadata.NamespaceProperty;
    }

    /// <summary>The object in the store that controls <paramref name="dependent"/>; null if that is another one, or none.</summary>
    public static T? OwnerOf<T>(this Store<T> owners, IKubernetesObject<V1ObjectMeta> dependent)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        dependent.Metadata.ControllerReference is { } reference
        && owners.Get(dependent.Metadata.NamespaceProperty, reference.Name) is { } owner
        && owner.Metadata.Uid == reference.Uid
            ? owner
            : null;

    /// <summary>The reference that the owner's dependents carry.</summary>
    public static V1OwnerReference NewControllerReference(this IKubernetesObject<V1ObjectMeta> owner) =>
        new()
        {
            ApiVersion = owner.ApiVersion,
            Kind = owner.Kind,
            Name = owner.Metadata.Name,
            Uid = owner.Metadata.Uid,
            Controller = true,
            BlockOwnerDeletion = true,
        };
}
