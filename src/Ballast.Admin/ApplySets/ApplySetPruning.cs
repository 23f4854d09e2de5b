using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Models;

namespace Ballast.Admin.ApplySets;

/// <summary>Deletes the members of the set that have left its manifests, in the reverse order of their making.</summary>
internal sealed class ApplySetPruning(ResourceDiscovery kinds, ISteps steps)
{
    private static readonly string[] SystemNamespaces = ["default", "kube-system", "kube-public", "kube-node-lease"];

    /// <summary>No later run can bring back what goes with one of these.</summary>
    private static readonly string[] KindsWithData = ["Namespace", ManifestSet.DefinitionKind, "PersistentVolumeClaim", "PersistentVolume"];

    public bool PrunesData { get; init; }

    public ChartHoldings Charts { get; init; } = new();

    public bool IsBeforeUninstalls { get; init; }

    /// <returns>What was pruned or kept for its data, and where members remain for a later run.</returns>
    public async Task<(List<ManifestChange> Changes, ApplySetParent Remaining)> RunAsync(
        ApplySetParent parent,
        IReadOnlyList<ManifestChange> applied,
        bool dryRun,
        CancellationToken cancel
    )
    {
        var changes = new List<ManifestChange>();
        var remaining = new List<ManifestChange>();
        var leaving = await LeavingAsync(parent, applied, cancel);
        var held = Charts.Objects?.ToHashSet();
        foreach (var (change, uid, served) in await WithDataAsync(leaving, applied, cancel))
        {
            if (held?.Contains(change.Id) == true || (IsBeforeUninstalls && change.IsPrerequisite))
                remaining.Add(change);
            else if (await DependentAsync(change, applied, cancel) is var dependent && (held is null || dependent is not null))
            {
                var why = dependent is null ? "it is not known what the releases need" : $"{dependent} would go with it";
                steps.Warn($"{change.Kind} {change.Name} has left the manifests, but is not pruned: {why}");
                remaining.Add(change);
            }
            else if (change.HoldsData && !PrunesData)
            {
                changes.Add(change with { Action = ManifestAction.Kept });
                remaining.Add(change);
            }
            else if (dryRun || await served.Client.TryDeleteAsync(change.Namespace, change.Name, uid, cancel, "Background"))
                changes.Add(change);
        }
        var namespaces = remaining.Select(member => member.Namespace).OfType<string>();
        return (changes, new(remaining.Select(member => member.Kind).ToHashSet(), namespaces.ToHashSet()));
    }

    private async Task<List<Member>> LeavingAsync(ApplySetParent parent, IReadOnlyList<ManifestChange> applied, CancellationToken cancel)
    {
        var wanted = applied.Select(change => (change.Kind, change.Namespace, change.Name)).ToHashSet();
        List<Member> leaving = [];
        foreach (var kind in parent.Kinds.OrderByDescending(ManifestSet.StageOf).ThenBy(kind => kind, StringComparer.Ordinal))
        {
            // A kind that is gone has taken its objects with it.
            if (await kinds.FindAsync(kind, cancel) is not { } served)
                continue;
            var members = await served.Client.ListAsync(new(LabelSelector: $"{ApplySetParent.MemberLabel}={ApplySetParent.Id}"), cancel);
            leaving.AddRange(
                from member in members.Items.Where(member => IsApplied(member) && !IsHelms(member, kind))
                let change = new ManifestChange(kind, served.IsNamespaced ? member.Namespace() : null, member.Name(), ManifestAction.Pruned)
                where !wanted.Contains((kind, change.Namespace, change.Name))
                where kind != "Namespace" || !SystemNamespaces.Contains(change.Name)
                select new Member(change, member.Uid(), served)
            );
        }
        return leaving;
    }

    /// <summary>What leaves together with its namespace or definition counts too: a database is no use without its password.</summary>
    private async Task<List<Member>> WithDataAsync(List<Member> leaving, IReadOnlyList<ManifestChange> applied, CancellationToken cancel)
    {
        if (leaving.Count == 0)
            return leaving;
        var owners = await ClaimOwners.FindAsync(kinds, cancel);
        HashSet<(string Kind, string? Name)> wholes = [];
        foreach (var (change, _, _) in leaving.Where(member => member.Change.Kind is "Namespace" or ManifestSet.DefinitionKind))
        {
            if (await DependentAsync(change, applied, cancel) is null)
                wholes.Add((change.Kind, change.Name));
        }
        var claims = (
            await (await kinds.FindAsync("PersistentVolumeClaim", cancel))!.Client.ListAsync(ListScope.All, cancel)
        ).Items.ToLookup(claim => ("Namespace", claim.Namespace()), claim => claim.Name());
        return leaving.ConvertAll(member =>
            member with
            {
                Change = member.Change with
                {
                    HoldsData = HoldsData(member),
                    Claims = [.. claims[(member.Change.Kind, member.Change.Name)]],
                },
            }
        );

        bool HoldsData(Member member) =>
            KindsWithData.Contains(member.Change.Kind)
            || owners.Contains(member.Uid)
            || wholes.Contains(("Namespace", member.Change.Namespace))
            || wholes.Contains((ManifestSet.DefinitionKind, DefinitionOf(member.Served)));
    }

    private static string DefinitionOf(DiscoveredResource kind) => $"{kind.Resource.Resource}.{kind.Resource.Group}";

    /// <summary>Controllers copy labels, as from a Service to its Endpoints. A copy is no member.</summary>
    private static bool IsApplied(PartialObjectMetadata member) =>
        member.Metadata is { DeletionTimestamp: null, ManagedFields: { } managers }
        && managers.Any(entry => entry is { Manager: ManifestSet.FieldManager, Operation: "Apply" });

    /// <summary>A release has taken it over. Helm itself leaves no annotation on what is in <c>crds/</c>.</summary>
    private static bool IsHelms(PartialObjectMetadata member, string kind) =>
        member.GetAnnotation(ChartHoldings.ReleaseAnnotation) is not null
        || (
            (kind == ManifestSet.DefinitionKind || member.GetAnnotation("meta.helm.sh/release-name") is not null)
            && member.Metadata.ManagedFields.Any(entry => entry.Manager == "helm")
        );

    /// <summary>An object of the manifests or of a release that is in this namespace, or of the kind that this defines.</summary>
    private async Task<string?> DependentAsync(ManifestChange leaving, IReadOnlyList<ManifestChange> applied, CancellationToken cancel)
    {
        var wanted = applied.Select(change => change.Id).Concat(Charts.Objects ?? []);
        if (leaving.Kind == "Namespace" && Charts.Namespaces.Contains(leaving.Name))
            return "a release of the file's charts";
        if (leaving.Kind == "Namespace")
            return wanted.FirstOrDefault(other => other.Namespace == leaving.Name) is { } inside ? $"{inside.Kind} {inside.Name}" : null;
        foreach (var item in leaving.Kind == ManifestSet.DefinitionKind ? wanted.DistinctBy(other => other.Kind) : [])
        {
            if (await kinds.FindAsync(item.Kind, cancel) is { } served && DefinitionOf(served) == leaving.Name)
                return $"{item.Kind} {item.Name}";
        }
        return null;
    }

    private sealed record Member(ManifestChange Change, string Uid, DiscoveredResource Served);
}
