using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.ApplySets;

/// <summary>Deletes the members of the set that have left its manifests, in the reverse order of their making.</summary>
internal sealed class ApplySetPruning(ServedKinds kinds, ManifestFiles manifests, ISteps steps)
{
    private static readonly string[] SystemNamespaces = ["default", "kube-system", "kube-public", "kube-node-lease"];

    /// <summary>No later run can bring back what goes with one of these.</summary>
    private static readonly string[] KindsWithData = ["Namespace", ServedKinds.Definition, "PersistentVolumeClaim", "PersistentVolume"];

    public bool PrunesData { get; init; }

    /// <returns>What was pruned or kept for its data, and where members remain for a later run.</returns>
    public async Task<(List<ManifestChange> Changes, ApplySetParent Remaining)> RunAsync(
        ApplySetParent parent,
        IReadOnlyList<ManifestChange> applied,
        bool dryRun,
        CancellationToken cancel
    )
    {
        var (changes, remaining) = (new List<ManifestChange>(), new List<ManifestChange>());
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
                    remaining.Add(change);
                }
                else if (!PrunesData && KindsWithData.Contains(kind))
                {
                    changes.Add(change with { Action = ManifestAction.Kept });
                    remaining.Add(change);
                }
                else if (dryRun || await served.Client.TryDeleteAsync(change.Namespace, change.Name, member.Uid(), cancel, "Background"))
                    changes.Add(change);
            }
        }
        var namespaces = remaining.Select(member => member.Namespace).OfType<string>();
        return (changes, new(remaining.Select(member => member.Kind).ToHashSet(), namespaces.ToHashSet()));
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
