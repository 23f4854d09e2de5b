using Ballast.Admin.ApplySets;
using Ballast.Admin.Configuration;
using Ballast.Apply.AddOns;

namespace Ballast.Apply.Charts;

/// <summary>
/// The objects of the manifests and of all releases, with their hooks and <c>crds/</c>, as one set: who has each now, and who afterwards.
/// Whatever deletes or overwrites something asks here first.
/// </summary>
internal sealed class Ownership
{
    public const string Manifests = "the manifests";

    private readonly HashSet<string> _clusterScoped;
    private readonly ILookup<ObjectId, string> _now;
    private readonly ILookup<ObjectId, string> _afterwards;
    private readonly ILookup<ObjectId, string> _mounts;
    private readonly HashSet<string?> _namespaces;
    private readonly HashSet<string> _kinds;

    /// <param name="clusterScoped">The kinds that have no namespace.</param>
    public Ownership(IReadOnlyList<ClusterObject> manifests, IReadOnlyList<SurveyedRelease> releases, HashSet<string> clusterScoped)
    {
        Releases = releases;
        _clusterScoped = clusterScoped;
        // Templates come before crds/, so the first owner is the one whose copy counts.
        List<(ClusterObject Item, string Owner)> wanted =
        [
            .. manifests.Select(item => (item, Manifests)),
            .. Owned(release => [.. release.Afterwards.Objects, .. release.Afterwards.Hooks]),
            .. Owned(release => SkipsDefinitions(release) ? [] : release.Afterwards.Definitions),
            .. Owned(release => SkipsDefinitions(release) ? release.Afterwards.Definitions : []),
        ];
        _now = Owned(release => release.Now.All).ToLookup(own => IdOf(own.Item), own => own.Owner);
        _afterwards = wanted.ToLookup(own => IdOf(own.Item), own => own.Owner);
        _mounts = wanted
            .SelectMany(own => own.Item.MountedClaims, (own, claim) => (claim, own.Owner))
            .ToLookup(use => use.claim, use => use.Owner);
        // A release's namespace holds Helm's records.
        _namespaces = [.. _afterwards.Select(owners => owners.Key.Namespace), .. releases.Select(release => release.Name.Namespace)];
        _kinds = [.. _afterwards.Select(owners => owners.Key.Kind)];

        static bool SkipsDefinitions(SurveyedRelease release) => release.Chart?.Settings.Crds == CrdPolicy.Skip;

        IEnumerable<(ClusterObject Item, string Owner)> Owned(Func<SurveyedRelease, IEnumerable<ClusterObject>> part) =>
            releases.SelectMany(part, (release, item) => (item, $"{release.Name}"));
    }

    public IReadOnlyList<SurveyedRelease> Releases { get; }

    public ObjectId IdOf(ClusterObject item) => new(item.Kind, _clusterScoped.Contains(item.Kind) ? null : item.Namespace, item.Name);

    /// <param name="release"><c>NAMESPACE/NAME</c>.</param>
    public bool Stays(string? release) => Releases.Any(other => other.Chart is not null && $"{other.Name}" == release);

    public IEnumerable<string> OwnersNow(ObjectId id) => _now[id];

    public IEnumerable<string> OwnersAfterwards(ObjectId id) => _afterwards[id];

    /// <summary>Those that will have it, or will mount it.</summary>
    public IEnumerable<string> UsersAfterwards(ObjectId id) => _afterwards[id].Concat(_mounts[id]);

    /// <summary>Whether something that the file wants would go with it, or could not start without it.</summary>
    public bool IsNeeded(ClusterObject item) =>
        UsersAfterwards(IdOf(item)).Any()
        || (item.Kind == "Namespace" && _namespaces.Contains(item.Name))
        || _kinds.Contains(item.Defines ?? "");

    /// <summary>What the pruning of the manifests has to leave to the releases.</summary>
    /// <param name="uninstalls">Whether those that have left the file go in this run.</param>
    public List<ObjectId> HeldByReleases(bool uninstalls) =>
        [
            .. Releases
                .Where(release => release.Leaves ? !uninstalls : release.Chart is not null || release.History.Exists)
                .SelectMany(release =>
                    (release.Leaves ? release.Now : release.Afterwards)
                        .All.SelectMany(item => item.MountedClaims.Prepend(IdOf(item)))
                        .Append(new("Secret", release.Name.Namespace, $"sh.helm.release.v1.{release.Name.Name}"))
                )
                .Distinct(),
        ];
}
