using Ballast.Client.Informers;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.TaintEviction;

internal static class Owners
{
    /// <summary>Null if the object's controller is of another kind, or gone.</summary>
    public static T? ControllerOf<T>(this Store<T> store, IKubernetesObject<V1ObjectMeta> owned)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        owned.GetController() is { } owner && store.Get(owned.Namespace(), owner.Name) is { } found && found.Uid() == owner.Uid
            ? found
            : null;
}
