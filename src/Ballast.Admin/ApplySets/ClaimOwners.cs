using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Models;

namespace Ballast.Admin.ApplySets;

/// <summary>Finds what the garbage collector would delete a PersistentVolumeClaim with: a StatefulSet, or an operator's resource.</summary>
public static class ClaimOwners
{
    /// <returns>The names of the claims, by the uids of their owners, of the owners' owners, and so on.</returns>
    public static async Task<ILookup<string, string>> FindAsync(ResourceDiscovery kinds, CancellationToken cancel)
    {
        var claims = await (await kinds.FindAsync("PersistentVolumeClaim", cancel))!.Client.ListAsync(ListScope.All, cancel);
        HashSet<(string Owner, string Claim)> found = [];
        Dictionary<string, PartialObjectMetadata?> owners = [];
        var owned = new Queue<(PartialObjectMetadata Item, string Claim)>(claims.Items.Select(claim => (claim, claim.Name())));
        while (owned.TryDequeue(out var next))
        {
            // A pod's own claim is an ephemeral volume.
            foreach (var owner in (next.Item.Metadata.OwnerReferences ?? []).Where(o => o.Kind != "Pod" && found.Add((o.Uid, next.Claim))))
            {
                if (!owners.TryGetValue(owner.Uid, out var item))
                    owners[owner.Uid] = item = await FindAsync(kinds, owner, next.Item.Namespace(), cancel);
                if (item is not null)
                    owned.Enqueue((item, next.Claim));
            }
        }
        return found.ToLookup(pair => pair.Owner, pair => pair.Claim);
    }

    private static async Task<PartialObjectMetadata?> FindAsync(
        ResourceDiscovery kinds,
        V1OwnerReference owner,
        string? ns,
        CancellationToken cancel
    )
    {
        var kind = owner.ApiVersion.Split('/') is [var group, _] ? $"{owner.Kind}.{group}" : owner.Kind;
        return await kinds.FindAsync(kind, cancel) is { } served
            ? await served.Client.FindAsync(served.IsNamespaced ? ns : null, owner.Name, cancel)
            : null;
    }
}
