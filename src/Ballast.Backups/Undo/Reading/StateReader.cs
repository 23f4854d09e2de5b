using Ballast.Backups.History;
using Ballast.Backups.Proofs;
using Ballast.Client;
using k8s.Autorest;

namespace Ballast.Backups.Undo.Reading;

/// <summary>Reads all that a selection can concern: what is cluster-scoped, and its namespaces.</summary>
internal sealed class StateReader(IReadOnlyList<ApiResource> resources, ObjectSelection selection)
{
    /// <param name="revision">Exactly as it was then. A scratch API server writes too: its CAs, its address and its roles.</param>
    public async Task<ClusterState> ReadAsync(ApiClient api, long? revision, CancellationToken cancel)
    {
        var objects = new List<ApiObject>();
        var unreadable = new Dictionary<string, string>();
        var namespaces = Namespaces();
        // Nodes are never restored, but own what is.
        var wanted = resources.Where(resource => resource.IsRestorable || resource.Kind == "Node");
        foreach (var resource in wanted.OrderBy(resource => resource.Kind != Kinds.Definition))
        {
            try
            {
                foreach (var ns in resource.IsNamespaced ? namespaces : [null])
                    objects.AddRange((await resource.On(api).ListDocumentsAsync(ns, cancel, revision)).Select(resource.Of));
            }
            catch (HttpOperationException unserved) when (unserved.IsNotFound)
            {
                // Only the other side has that resource.
            }
            catch (HttpOperationException failure)
                when (failure.Code >= 500 && (IsCustom(resource, objects) || UnknownVersions.IsCauseOf(failure.StatusMessage)))
            {
                // As with a dead conversion webhook, or an ancient Ingress. Without any other built-in kind, no plan could be trusted.
                unreadable[resource.Kind] = failure.StatusMessage;
            }
        }
        return new(resources, objects) { Unreadable = unreadable };
    }

    private static bool IsCustom(ApiResource resource, List<ApiObject> read) =>
        read.Exists(item => item.Kind == Kinds.Definition && item.Id.Name == resource.Name);

    /// <summary>Only null, for all of them, if a cluster-scoped object is named: it may own or define objects anywhere.</summary>
    private List<string?> Namespaces()
    {
        List<string?> namespaces = [];
        foreach (var name in selection.Names.DefaultIfEmpty())
        {
            namespaces.Add(
                name is null ? selection.Namespace ?? "default"
                : ClusterState.Named(resources, name) is var named && named.TrueForAll(r => r.IsNamespaced)
                    ? selection.Namespace ?? "default"
                : named is [{ Kind: Kinds.Namespace }] ? name.Name
                : null
            );
        }
        return namespaces.Contains(null) ? [null] : [.. namespaces.Distinct()];
    }
}
