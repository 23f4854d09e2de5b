using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.ApplySets;

/// <summary>Deletes the members of the set that have left its manifests, in the reverse order of their making.</summary>
internal sealed class ApplySetPruning(ServedKinds kinds, ManifestFiles manifests, ISteps steps)
{
    private static readonly string[] SystemNamespaces = ["default", "kube-system", "kube-public", "kube-node-lease"];

    /// <returns>What was pruned, and the kinds of what has to wait.</returns>
    public async Task<(List<ManifestChange> Pruned, ApplySetParent Kept)> RunAsync(
        ApplySetParent parent,
        IReadOnlyList<ManifestChange> applied,
        bool dryRun,
        CancellationToken cancel
    )
    {
        var (pruned, kept) = (new List<ManifestChange>(), new HashSet<string>());
        var wanted = applied.Select(change => (change.Kind, change.Namespace, change.Name)).ToHashSet();
        foreach (var kind in parent.Kinds.OrderByDescending(ManifestSet.StageOf).ThenBy(kind => kind, StringComparer.Ordinal))
        {
            // A kind that is gone has taken its objects with it.
            if (await kinds.FindAsync(kind, cancel) is not { } served)
                continue;
            var members = await served.Client.ListAsync(new(LabelSelector: $"{ApplySetParent.MemberLabel}={ApplySetParent.Id}"), cancel);
            foreach (var member in members.Items.Where(IsApplied))
            {
                var change = new ManifestChange(
                    kind,
                    served.IsNamespaced ? member.Namespace() : null,
                    member.Name(),
                    ManifestAction.Pruned
                );
                if (
                    wanted.Contains((kind, change.Namespace, change.Name))
                    || (kind == "Namespace" && SystemNamespaces.Contains(change.Name))
                )
                    continue;
                if (await DependentAsync(change, applied, cancel) is { } dependent)
                {
                    steps.Warn($"{kind} {change.Name} has left the manifests, but is not pruned: {dependent} would go with it");
                    kept.Add(kind);
                }
                else if (dryRun || await served.Client.TryDeleteAsync(change.Namespace, change.Name, member.Uid(), cancel, "Background"))
                    pruned.Add(change);
            }
        }
        return (pruned, new(kept, new HashSet<string>()));
    }

    /// <summary>Controllers copy labels, as from a Service to its Endpoints. A copy is no member.</summary>
    private static bool IsApplied(PartialObjectMetadata member) =>
        member.Metadata is { DeletionTimestamp: null, ManagedFields: { } managers }
        && managers.Any(entry => entry is { Manager: ManifestSet.FieldManager, Operation: "Apply" });

    /// <summary>An object of the manifests that is in this namespace, or of the kind that this defines.</summary>
    private async Task<string?> DependentAsync(ManifestChange leaving, IReadOnlyList<ManifestChange> applied, CancellationToken cancel)
    {
        if (leaving.Kind == "Namespace")
            return applied.FirstOrDefault(other => other.Namespace == leaving.Name) is { } inside ? $"{inside.Kind} {inside.Name}" : null;
        foreach (var item in manifests.Objects.Where(_ => leaving.Kind == ServedKinds.Definition))
        {
            if ((await kinds.FindAsync(item.Kind, cancel))?.Client.Resource is { } at && $"{at.Resource}.{at.Group}" == leaving.Name)
                return $"{item.GroupKind} {item.Name}";
        }
        return null;
    }
}
