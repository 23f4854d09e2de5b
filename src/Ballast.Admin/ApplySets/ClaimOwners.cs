using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.ApplySets;

/// <summary>Finds what the garbage collector would delete a PersistentVolumeClaim with: a StatefulSet, or an operator's resource.</summary>
internal static class ClaimOwners
{
    /// <returns>The uids of the claims' owners, of their owners, and so on.</returns>
    public static async Task<HashSet<string>> FindAsync(ServedKinds kinds, CancellationToken cancel)
    {
        var claims = await (await kinds.FindAsync("PersistentVolumeClaim", cancel))!.Client.ListAsync(ListScope.All, cancel);
        var (found, owned) = (new HashSet<string>(), new Queue<PartialObjectMetadata>(claims.Items));
        while (owned.TryDequeue(out var item))
        {
            // A pod's own claim is an ephemeral volume.
            foreach (var owner in (item.Metadata.OwnerReferences ?? []).Where(owner => owner.Kind != "Pod" && found.Add(owner.Uid)))
            {
                var kind = owner.ApiVersion.Split('/') is [var group, _] ? $"{owner.Kind}.{group}" : owner.Kind;
                if (
                    await kinds.FindAsync(kind, cancel) is { } served
                    && await served.Client.FindAsync(served.IsNamespaced ? item.Namespace() : null, owner.Name, cancel) is { } next
                )
                    owned.Enqueue(next);
            }
        }
        return found;
    }
}
