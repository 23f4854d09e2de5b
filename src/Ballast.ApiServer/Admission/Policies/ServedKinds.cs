using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Policies;

internal static class ServedKinds
{
    /// <summary>Policies name their parameters by kind, not by resource. Null if the kind is not served.</summary>
    public static (IResourceStore Store, ResourceVersion Version)? FindKind(this IResourceCatalog catalog, GroupVersionKind kind) =>
        catalog.Definitions.FirstOrDefault(d => d.Kind == kind.Kind && d.Group == kind.Group) is { } definition
        && catalog.Find(kind.GroupVersion.WithResource(definition.Resource)) is { } store
            ? (store, store.Definition.Versions.First(v => v.Name == kind.Version))
            : null;
}
