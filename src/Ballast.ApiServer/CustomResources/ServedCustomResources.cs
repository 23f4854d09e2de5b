using System.Collections.Immutable;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using CrdsByGroup = System.Collections.Immutable.ImmutableDictionary<
    string,
    System.Collections.Immutable.ImmutableDictionary<string, Ballast.ApiServer.CustomResources.StoredCrd>
>;

namespace Ballast.ApiServer.CustomResources;

/// <summary>
/// Keeps the catalog in sync with the CRDs: accepted ones are served as soon as this server sees them, and deleted ones are dropped. A CRD
/// with no relevant changes keeps its definitions and their caches.
/// </summary>
/// <remarks>
/// Each served version is a definition of its own over the same storage prefix, so the handlers need not know about versions. The cache
/// keeps objects as they are stored, so a dead conversion webhook cannot keep it from filling.
/// </remarks>
/// <param name="builtIn">Served beside them; if both claim a resource, the built-in one is served.</param>
/// <param name="catalog">Receives the definitions.</param>
/// <param name="storage">Holds their caches, which are closed when a CRD is removed.</param>
/// <param name="define">Makes the definitions of a CRD.</param>
internal sealed class ServedCustomResources(
    IReadOnlyList<ResourceDefinition> builtIn,
    ResourceCatalog catalog,
    IStorage storage,
    Func<StoredCrd, IReadOnlyList<ResourceDefinition>> define,
    TimeProvider time
) : IFeedConsumer
{
    private readonly HashSet<GroupResource> _builtIn = [.. builtIn.Select(d => d.GroupResource)];

    private readonly Lock _lock = new(); // guards _made, and the opening and closing of caches

    // In the order of discovery and OpenAPI.
    private readonly SortedDictionary<string, Made> _made = new(
        Comparer<string>.Create(
            (a, b) => GroupIn(a).SequenceCompareTo(GroupIn(b)) is not 0 and var order ? order : string.CompareOrdinal(a, b)
        )
    );
    private volatile CrdsByGroup _groups = CrdsByGroup.Empty;
    private volatile ImmutableHashSet<string> _unestablished = [];

    /// <summary>The names of the CRDs that are about to be established. It changes before the catalog does.</summary>
    public IReadOnlySet<string> Unestablished => _unestablished;

    /// <summary>Every CRD as last seen, by group and then by name. A group in which nothing has changed stays the same instance.</summary>
    public CrdsByGroup Groups => _groups;

    /// <summary>Fires after <see cref="Groups"/> changed and the catalog with it.</summary>
    public event Action? Changed;

    public void Replace(IReadOnlyList<StoredObject> objects)
    {
        var gone = _groups.Values.SelectMany(group => group.Keys).Except(objects.Select(o => o.Key));
        Apply([.. gone.Select(name => (name, (StoredCrd?)null)), .. objects.Select(o => (o.Key, StoredCrd.Read(o.Json)))]);
    }

    public void Set(StoredObject changed) => Apply([(changed.Key, StoredCrd.Read(changed.Json))]);

    public void Remove(StoredObject gone) => Apply([(gone.Key, null)]);

    /// <summary>Null if the CRD is no longer served: nobody would close a cache that is opened now.</summary>
    public IResourceStore? Open(StoredCrd crd, Func<ResourceDefinition, IResourceStore> makeStore)
    {
        lock (_lock)
            return _made.ContainsKey(crd.Outline.Name) ? makeStore(CustomResourceKind.Stored(crd)) : null;
    }

    /// <summary>A CRD's name is its plural, a dot, and its group.</summary>
    private static ReadOnlySpan<char> GroupIn(string name) => name.AsSpan(name.IndexOf('.', StringComparison.Ordinal) + 1);

    /// <param name="changes">By name; null for one that is gone.</param>
    private void Apply(IReadOnlyList<(string Name, StoredCrd? Crd)> changes)
    {
        using var held = _lock.EnterScope();
        ResourceSeries.All.Update(changes.Select(c => c.Name), changes.Where(c => c.Crd is not null).Select(c => c.Name), time);
        var groups = _groups;
        var isRedefined = false;
        var closed = new List<string>();
        var replaced = new List<Made>();
        foreach (var (name, crd) in changes)
        {
            groups = With(groups, name, crd);
            _unestablished = IsUnestablished(crd) ? _unestablished.Add(name) : _unestablished.Remove(name);
            if (crd is not null && CustomResourceKind.IsServed(crd.Outline))
                isRedefined |= Define(name, crd, replaced);
            else if (_made.Remove(name, out var made))
                closed.Add(made.StoragePrefix);
        }
        if (isRedefined || closed.Count > 0)
            catalog.Serve([.. builtIn, .. _made.Values.SelectMany(m => m.Definitions).Where(d => !_builtIn.Contains(d.GroupResource))]);
        closed.ForEach(storage.Close);
        replaced.ForEach(made => _ = made.Outdated.CancelAsync());
        _groups = groups;
        Changed?.Invoke();
    }

    private static bool IsUnestablished(StoredCrd? crd) =>
        crd is { Outline.IsBeingDeleted: false }
        && crd.Outline.Condition("Established").Text("reason") is "" or "Installing"
        && !CustomResourceConditions.IsTrue(crd.Outline, "Established");

    private static CrdsByGroup With(CrdsByGroup groups, string name, StoredCrd? crd)
    {
        var group = GroupIn(name).ToString();
        var crds = groups.GetValueOrDefault(group) ?? ImmutableDictionary<string, StoredCrd>.Empty;
        crds = crd is null ? crds.Remove(name) : crds.SetItem(name, crd);
        return crds.IsEmpty ? groups.Remove(group) : groups.SetItem(group, crds);
    }

    /// <summary>False if the definitions that it has are still right.</summary>
    private bool Define(string name, StoredCrd crd, List<Made> replaced)
    {
        var fingerprint = CustomResourceKind.Fingerprint(crd);
        var before = _made.GetValueOrDefault(name);
        if (before?.Fingerprint == fingerprint)
            return false;
        // The watches of a CRD that is being deleted must see its objects go.
        var outdated = crd.Outline.IsBeingDeleted && before is not null ? before.Outdated : new();
        _made[name] = new(
            fingerprint,
            CustomResourceKind.StoragePrefix(crd.Outline),
            [.. define(crd).Select(version => version with { Outdated = outdated.Token })],
            outdated
        );
        if (before is not null && before.Outdated != outdated)
            replaced.Add(before);
        return true;
    }

    private sealed record Made(
        string Fingerprint,
        string StoragePrefix,
        IReadOnlyList<ResourceDefinition> Definitions,
        CancellationTokenSource Outdated
    );
}
