using Ballast.Admin.ApplySets;
using Ballast.Apply.AddOns;
using Ballast.Apply.Facts;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>Decides what the change of one release deletes, what it must leave to others, and whether its hooks may run.</summary>
/// <param name="pruned">What the manifests delete in the same run.</param>
internal sealed class ReleaseEffects(SurveyedRelease release, Ownership owners, IReadOnlyList<ObjectId> pruned, ChartCluster cluster)
{
    private readonly ReleaseFacts _facts = release.Facts!;
    private readonly Takeover _takeover = new(release, owners, cluster);

    /// <summary>Those that Helm would run.</summary>
    private List<ClusterObject> Hooks =>
        release.Leaves ? release.Now.HooksOf("delete") : release.Afterwards.HooksOf(release.History.NextAction);

    public async Task<ReleaseFacts> DecideAsync(CancellationToken cancel)
    {
        var leaving = release.Now.Objects.ExceptBy(release.Afterwards.Objects.Select(owners.IdOf), owners.IdOf).ToList();
        var takers = await TakersAsync(leaving, cancel);
        // An install deletes nothing of the failed one before it.
        var kept = leaving.FindAll(item => _facts.Change == ReleaseChange.Install || owners.IsNeeded(item) || takers.ContainsKey(item));
        var deleted = leaving.Except(kept).Where(ReleaseLosses.IsDeleted).ToHashSet();
        var namespaces = pruned
            .Concat(deleted.Select(owners.IdOf))
            .Where(id => id.Kind == "Namespace")
            .Select(id => id.Name)
            .ToHashSet<string?>();
        var doomed = leaving.Except(deleted).Where(item => namespaces.Contains(owners.IdOf(item).Namespace)).ToHashSet();
        var whyNoHooks = _facts.Change switch
        {
            ReleaseChange.Uninstall when (takers.Values.FirstOrDefault() ?? Successor(kept)) is { } other =>
                $"what it works on stays, for {other}",
            ReleaseChange.Install when await _takeover.EndangeredAsync(Hooks, cancel) is { } data => $"{data} is taken over",
            _ => null,
        };
        var running = whyNoHooks is null ? Hooks : [];
        var losses = await new ReleaseLosses(cluster).OfAsync([.. deleted, .. doomed, .. running.Where(ReleaseLosses.IsRecreated)], cancel);
        return _facts with
        {
            Kept = release.Leaves ? kept : [.. leaving.Except(deleted)],
            Hooks = Hooks,
            WhyNoHooks = Hooks.Count > 0 ? whyNoHooks : null,
            Diff = [.. await DiffAsync(cancel), .. leaving.Select(item => $"{item} {FateOf(item)}")],
            Losses = [.. losses, .. _facts.Change == ReleaseChange.Install ? await _takeover.RedrawnSecretsAsync(running, cancel) : []],
        };

        string FateOf(ClusterObject item) =>
            deleted.Contains(item) ? "deleted"
            : doomed.Contains(item) ? "deleted with its namespace"
            : "leaves the release, and is kept";
    }

    /// <summary>What is new to the release need not be new to the cluster.</summary>
    private async Task<List<string>> DiffAsync(CancellationToken cancel)
    {
        var lines = _facts.Diff.ToList();
        foreach (var item in release.Afterwards.Objects)
        {
            if (lines.IndexOf($"{item} created") is >= 0 and var line && await _takeover.IsInheritedAsync(item, cancel))
                lines[line] = $"{item} taken over";
        }
        return lines;
    }

    /// <summary>The releases that have taken objects over, also those that the file does not know.</summary>
    private async Task<Dictionary<ClusterObject, string>> TakersAsync(List<ClusterObject> leaving, CancellationToken cancel)
    {
        Dictionary<ClusterObject, string> takers = [];
        foreach (var item in leaving)
        {
            if (await cluster.FindAsync(item, cancel) is not var (_, _, live))
                continue;
            if (ReleaseName.Of(live) is { } owner && owner != release.Name)
                takers[item] = $"{owner}";
            // A subchart's crds/ are in no record.
            else if (live.GetAnnotation(ChartHoldings.ReleaseAnnotation) is { } user && owners.Stays(user))
                takers[item] = user;
        }
        return takers;
    }

    /// <summary>Nobody can tell what a hook's program does. So any sign that the application lives on keeps all from running.</summary>
    private string? Successor(List<ClusterObject> kept)
    {
        var used = release
            .Now.All.Where(item => item.Kind != "Namespace")
            .Select(owners.IdOf)
            .Concat(Hooks.SelectMany(hook => hook.MountedClaims));
        return used.SelectMany(owners.UsersAfterwards).FirstOrDefault()
            ?? owners.Releases.FirstOrDefault(other => IsRenamed(release, other))?.Name.ToString()
            ?? (
                kept.Concat(release.Now.Definitions).Any(item => item.Defines is not null && owners.IsNeeded(item))
                    ? "the file's custom resources"
                    : null
            );
    }

    private static bool IsRenamed(SurveyedRelease from, SurveyedRelease to) =>
        to.Chart?.Settings.TakeOwnership == true && (to.Name.Namespace, to.ChartName) == (from.Name.Namespace, from.ChartName);
}
