using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.ChangeLogs;

namespace Ballast.Backups.History;

/// <summary>Searches the change log from its end. Keys decide where they can, so most values are never decompressed.</summary>
public sealed class HistorySearch(ObjectSelection selection)
{
    private const string Definitions = "apiextensions.k8s.io/customresourcedefinitions/";

    private (ObjectName Name, string[] Resources, bool IsOfOtherGroup)[] _names = [];
    private bool _hasUnreadLabels;

    /// <summary>Asks the cluster for its CustomResourceDefinitions. Its result is null if the cluster does not answer.</summary>
    public Func<CancellationToken, Task<List<JsonObject>?>> LiveDefinitions { get; init; } = _ => Task.FromResult<List<JsonObject>?>(null);

    public RecoveryTarget? Since { get; init; }

    public RecoveryTarget? Until { get; init; }

    /// <summary>A part of the user's name.</summary>
    public string? User { get; init; }

    public required int Limit { get; init; }

    public bool WithDiff { get; init; }

    public bool ShowsSecrets { get; init; }

    /// <param name="cluster">Its UID; null for the one in the target that was last changed.</param>
    /// <exception cref="ClusterException">There is no log, or a segment cannot be read.</exception>
    public async Task<Timeline> RunAsync(BackupStore store, string? cluster, CancellationToken cancel)
    {
        if (Since?.Time > Until?.Time || Since?.Revision > Until?.Revision)
            throw new ClusterException($"--since {Since} is after --until {Until}", 2);
        var key = store.RequireKey();
        var all = new List<Segment>();
        foreach (var each in cluster is null ? await SegmentIndex.ClustersAsync(store.Target, cancel) : [cluster])
            all.AddRange((await ChangeLog.OpenAsync(store.Target, each, cancel)).Segments);
        var own = cluster is null ? all.MaxBy(segment => segment.Until)?.Cluster : Segment.ClusterOf(cluster);
        var log = new ChangeLog(store.Target, [.. all.Where(segment => segment.Cluster == own)]);
        if (log.Runs is [])
            throw new ClusterException($"{store.Description} has no change log of this cluster")
            {
                Hint = "check the target, or turn the log on: ballast etcd snapshot schedule --change-log on",
            };
        if (!log.Segments.Any(segment => key.Opens(segment.Key)))
            throw BackupKey.Wrong($"the change log in {store.Description}");

        var unknown = await ResolveTypesAsync(log, key, cancel);
        var found = await log.ReadAsync(s => key.Opens(s.Key) && Overlaps(s.First, s.From, s.Last, s.Until), newestFirst: true, key, cancel)
            .SelectMany(changes => Enumerable.Reverse(changes).Select(EntryOf).OfType<HistoryEntry>())
            .Take(Limit + 1)
            .ToListAsync(cancel);
        List<string> notes = [.. Holes(log, key)];
        if (unknown is not null && found.Count == 0)
            notes.Add(
                $"\"{unknown.Type}\" is no built-in type, and the log does not define it; without the cluster, name it by its plural"
            );
        if (_hasUnreadLabels)
            notes.Add("--selector leaves out what is encrypted at rest, because its labels cannot be read");
        if (cluster is null && all.Select(segment => segment.Cluster).Except([own]).ToList() is [_, ..] others)
            notes.Add($"this is cluster {own}; for {string.Join(", ", others)}, add --cluster");
        if (found.Count > Limit)
            notes.Add($"only the last {Limit} are shown; for earlier ones, add --until rev:{found[^1].Revision} or raise --limit");
        return new([.. found.Take(Limit).Reverse()], log.Runs[0].From, log.Runs[^1].Until, notes);
    }

    /// <returns>A type that is not known, and that the cluster could not be asked about; or null.</returns>
    /// <exception cref="ClusterException">Neither the cluster nor the log has a type.</exception>
    private async Task<ObjectName?> ResolveTypesAsync(ChangeLog log, BackupKey key, CancellationToken cancel)
    {
        List<JsonObject>? live = null;
        List<JsonObject> logged = [];
        if (!selection.Names.All(ResourceTypes.IsBuiltIn))
            live = await LiveDefinitions(cancel);
        if (!selection.Names.All(new ResourceTypes(live ?? []).Knows))
        {
            await foreach (var changes in log.ReadAsync(segment => key.Opens(segment.Key), newestFirst: false, key, cancel))
                logged.AddRange(changes.Where(IsOfDefinition).Select(DefinitionIn).OfType<JsonObject>());
        }
        var types = new ResourceTypes([.. live ?? [], .. logged]);
        _names =
        [
            .. selection.Names.Select(name => (name, types.ResourcesOf(name), name.Group is not null && !ResourceTypes.IsBuiltIn(name))),
        ];
        var unknown = selection.Names.FirstOrDefault(name => !types.Knows(name));
        return unknown is null || live is null
            ? unknown
            : throw new ClusterException(
                $"neither the cluster nor its change log has a resource type \"{unknown with { Name = null }}\"",
                2
            )
            {
                Hint = "kubectl api-resources",
            };

        static bool IsOfDefinition(Change change) => change.Key.StartsWith(Definitions, StringComparison.Ordinal);

        static JsonObject? DefinitionIn(Change change) =>
            StoredValue.Parse(change.IsDelete ? change.Values().Previous : change.Values().Current);
    }

    private bool Overlaps(long first, DateTimeOffset from, long last, DateTimeOffset until) =>
        Since?.Includes(last, until) != true && Until?.Includes(first, from) != false;

    private IEnumerable<string> Holes(ChangeLog log, BackupKey key)
    {
        foreach (var (before, after) in log.Runs.Zip(log.Runs.Skip(1)))
        {
            if (before.Last + 1 < after.First && Overlaps(before.Last, before.Until, after.First, after.From))
                yield return $"the log lacks {before.Until:u} to {after.From:u}: etcd was restored, or segments are missing";
        }
        var closed = SegmentRun.Of(
            log.Runs.SelectMany(run => run.Segments).Where(segment => !key.Opens(segment.Key)).OrderBy(segment => segment.First)
        );
        foreach (var run in closed.Where(run => Overlaps(run.First, run.From, run.Last, run.Until)))
            yield return $"{run.From:u} to {run.Until:u} needs another --key";
    }

    private HistoryEntry? EntryOf(Change change)
    {
        if (!MayMatch(change) || StoredKey.Of(change.Key) is not { } key || !IsInNamespace(key))
            return null;
        var isNamed = IsNamed(key);
        var isEvent = key.Is("events");
        // An Event's deletion is only its hour's end.
        if (isEvent ? change.IsDelete : !isNamed)
            return null;
        var described = new ChangeDescription(change, key);
        if (!(isNamed || IsAboutNamed(described)))
            return null;
        if (HasLabels(described.Before) || HasLabels(described.After))
            return described.ToEntry(WithDiff, ShowsSecrets);
        _hasUnreadLabels |= StoredValue.KeyNameOf((change.IsDelete ? change.Values().Previous : change.Values().Current).Span) is not null;
        return null;

        bool HasLabels(JsonObject? version) =>
            selection.Labels.IsEverything || (version is not null && selection.Labels.Matches(version.Labels));
    }

    /// <summary>Without taking the key apart. An Event's name begins with that of its object.</summary>
    private bool MayMatch(Change change)
    {
        return Overlaps(change.Revision, change.Time, change.Revision, change.Time)
            && Has(change.User, User)
            && (_names is [] ? Has(change.Key, selection.Namespace) : Array.Exists(_names, named => Has(change.Key, named.Name.Name)));

        static bool Has(string text, string? part) => part is null || text.Contains(part, StringComparison.Ordinal);
    }

    private bool IsInNamespace(StoredKey key) =>
        selection.Namespace is not { } ns
        || key.Namespace == ns
        || (key.Namespace.Length == 0 && (_names is not [] || (key.Is("namespaces") && key.Name == ns)));

    /// <param name="isInAnyGroup">Otherwise a key without a group is that of a built-in type.</param>
    private bool IsNamed(StoredKey key, bool isInAnyGroup = false) =>
        _names is []
        || Array.Exists(_names, named =>
            named.Resources.Contains(key.Resource)
            && (named.Name.Name ?? key.Name) == key.Name
            && (isInAnyGroup || (key.Group.Length == 0 ? !named.IsOfOtherGroup : (named.Name.Group ?? key.Group) == key.Group))
        );

    private bool IsAboutNamed(ChangeDescription said) =>
        said.After?["involvedObject"] is { } about
        && Array.Exists(ResourceTypes.Guesses($"{about["kind"]}"), resource =>
            IsNamed(new("", resource, "", $"{about["name"]}"), isInAnyGroup: true)
        );
}

/// <param name="Entries">Oldest first.</param>
/// <param name="From">Where the whole log begins.</param>
/// <param name="Notes">What is left out, a sentence each.</param>
public sealed record Timeline(IReadOnlyList<HistoryEntry> Entries, DateTimeOffset From, DateTimeOffset Until, IReadOnlyList<string> Notes);
