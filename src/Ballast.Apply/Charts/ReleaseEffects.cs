using System.Text.Json.Nodes;
using Ballast.Admin.ApplySets;
using Ballast.Apply.AddOns;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Charts;

/// <summary>Decides what the change of one release deletes, what it must leave to others, and whether its hooks may run.</summary>
/// <param name="pruned">What the manifests delete in the same run.</param>
internal sealed class ReleaseEffects(SurveyedRelease release, Ownership owners, IReadOnlyList<ObjectId> pruned, ChartCluster cluster)
{
    private readonly ReleaseFacts _facts = release.Facts!;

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
            ReleaseChange.Install when Predecessor() is { } other => $"the data of {other} is taken over",
            _ => null,
        };
        var losses = await new ReleaseLosses(cluster).OfAsync(
            [.. deleted, .. doomed, .. Hooks.Where(hook => whyNoHooks is null && ReleaseLosses.IsRecreated(hook))],
            cancel
        );
        return _facts with
        {
            Kept = kept,
            Hooks = Hooks,
            WhyNoHooks = Hooks.Count > 0 ? whyNoHooks : null,
            Diff = [.. _facts.Diff, .. leaving.Select(item => $"{item} {FateOf(item)}")],
            Losses = [.. losses, .. whyNoHooks is null ? RedrawnSecrets() : []],
        };

        string FateOf(ClusterObject item) =>
            deleted.Contains(item) ? "deleted"
            : doomed.Contains(item) ? "deleted with its namespace"
            : "leaves the release, and is kept";
    }

    /// <summary>The releases that have taken objects over, also those that the file does not know.</summary>
    private async Task<Dictionary<ClusterObject, string>> TakersAsync(List<ClusterObject> leaving, CancellationToken cancel)
    {
        Dictionary<ClusterObject, string> takers = [];
        foreach (var item in leaving)
        {
            if (await cluster.FindAsync(item, cancel) is var (_, _, live) && ReleaseName.Of(live) is { } owner && owner != release.Name)
                takers[item] = $"{owner}";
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

    /// <summary>A release whose claims the hooks of an install would mount or recreate, or whose passwords they would draw anew.</summary>
    private string? Predecessor()
    {
        var state = Hooks
            .Where(hook => hook.Kind is "Secret" or ReleaseLosses.Claim)
            .Select(owners.IdOf)
            .Concat(Hooks.SelectMany(hook => hook.MountedClaims));
        var working = owners.Releases.Where(other => other.History.HasWorked).Select(other => $"{other.Name}");
        return release.Chart!.Settings.TakeOwnership
            ? state.SelectMany(id => owners.OwnersNow(id).Except(owners.OwnersAfterwards(id))).Intersect(working).FirstOrDefault()
            : null;
    }

    private static bool IsRenamed(SurveyedRelease from, SurveyedRelease to) =>
        to.Chart?.Settings.TakeOwnership == true && (to.Name.Namespace, to.ChartName) == (from.Name.Namespace, from.ChartName);

    /// <summary>An install that has only timed out may have set up a database with the first password.</summary>
    private IEnumerable<Loss> RedrawnSecrets() =>
        from hook in _facts.Change == ReleaseChange.Install && release.Now.Objects.Any(item => item.HasClaims) ? Hooks : []
        join old in release.Now.Hooks on hook.Key equals old.Key
        where
            hook.Kind == "Secret"
            && !(
                JsonNode.DeepEquals(hook.Document["data"], old.Document["data"])
                && JsonNode.DeepEquals(hook.Document["stringData"], old.Document["stringData"])
            )
        select new Loss($"the values of {hook}");
}
