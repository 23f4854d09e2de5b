using Ballast.Client.Informers;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Ownership;

/// <summary>Objects by their controller. A uid alone would not do: anybody can copy it, also into another namespace.</summary>
public sealed class ControllerIndex<T>(Store<T> store)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly IIndex<T> _index = store.AddIndex("controller", item => [Key(item.Namespace(), item.Metadata.ControllerReference)]);

    public IReadOnlyList<T> this[IKubernetesObject<V1ObjectMeta> owner] => _index[Key(owner.Namespace(), owner.NewControllerReference())];

    public IReadOnlyList<T> OrphansIn(string ns) => _index[Key(ns, null)];

    /// <summary>All of its controller, with itself; none for an orphan.</summary>
    public IReadOnlyList<T> SiblingsOf(T item) =>
        item.Metadata.ControllerReference is { } owner ? _index[Key(item.Namespace(), owner)] : [];

    private static string Key(string ns, V1OwnerReference? owner) => $"{ns}/{owner?.Kind}/{owner?.Name}/{owner?.Uid}";
}
