using Ballast.Admin.ApplySets;
using Ballast.Apply.AddOns;
using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>A claim, a volume, a namespace or a custom resource that would be deleted.</summary>
/// <param name="HoldsData">False for a custom resource that the chart itself has made.</param>
internal sealed record Loss(string What, bool HoldsData = true);

/// <summary>Finds what no later run could bring back if Helm deletes some objects of a release.</summary>
internal sealed class ReleaseLosses(ChartCluster cluster)
{
    public const string Policy = "helm.sh/resource-policy";

    public const string Claim = "PersistentVolumeClaim";

    public async Task<List<Loss>> OfAsync(IReadOnlyList<ClusterObject> deleted, CancellationToken cancel)
    {
        var owners = deleted.Count > 0 ? await ClaimOwners.FindAsync(cluster.Kinds, cancel) : null;
        List<Loss> losses = [];
        foreach (var item in deleted)
        {
            if (await cluster.FindAsync(item, cancel) is not var (served, _, live))
                continue;
            if (item.Kind is Claim or "PersistentVolume" or "Namespace" or ManifestSet.DefinitionKind)
                losses.AddRange([new($"{item}"), .. await InsideAsync(item, cancel)]);
            else if (await IsCustomAsync(served, cancel))
                losses.Add(new($"{item}", HoldsData: false));
            losses.AddRange(owners![live.Uid()].Select(claim => new Loss($"{Claim.ToLowerInvariant()}/{claim}")));
        }
        return [.. losses.DistinctBy(loss => loss.What)];
    }

    /// <summary>Before it runs a hook, Helm deletes what an earlier run of it has left.</summary>
    public static bool IsRecreated(ClusterObject hook) =>
        hook.Kind is Claim or "PersistentVolume" or "Namespace"
        && hook.Annotation("helm.sh/hook-delete-policy")?.Contains("before-hook-creation", StringComparison.Ordinal) != false;

    public static bool IsDeleted(ClusterObject item) => item.Annotation(Policy)?.Trim().ToLowerInvariant() != "keep";

    /// <summary>The claims in a namespace, or the resources of a definition.</summary>
    private async Task<IEnumerable<Loss>> InsideAsync(ClusterObject item, CancellationToken cancel)
    {
        var (kind, scope) = item.Kind switch
        {
            "Namespace" => (Claim, new ListScope(item.Name)),
            _ => (item.Defines, ListScope.All),
        };
        if (kind is null || await cluster.Kinds.FindAsync(kind, cancel) is not { } served)
            return [];
        return from inner in (await served.Client.ListAsync(scope, cancel)).Items
            select new Loss(
                $"{kind.ToLowerInvariant()}/{inner.Name()}{(inner.Namespace() is { } ns && ns != item.Namespace ? $" in {ns}" : "")}"
            );
    }

    private async Task<bool> IsCustomAsync(DiscoveredResource kind, CancellationToken cancel) =>
        await (await cluster.Kinds.FindAsync(ManifestSet.DefinitionKind, cancel))!.Client.FindAsync(
            null,
            $"{kind.Resource.Resource}.{kind.Resource.Group}",
            cancel
        )
            is not null;
}
