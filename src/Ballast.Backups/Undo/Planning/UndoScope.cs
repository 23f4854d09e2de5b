using Ballast.Admin;
using Ballast.Backups.History;

namespace Ballast.Backups.Undo.Planning;

/// <summary>The objects that a selection concerns: those that it names, and what they cannot do without.</summary>
internal sealed class UndoScope
{
    private readonly ClusterState _past;
    private readonly ClusterState _live;
    private readonly VolumeData _volumes;
    private readonly Dictionary<ObjectId, ApiObject> _then = [];
    private readonly Dictionary<ObjectId, ApiObject> _now = [];
    private readonly Dictionary<string, string> _unreadable;

    /// <exception cref="ClusterException">A name matches nothing that can be undone.</exception>
    public UndoScope(ClusterState past, ClusterState live, VolumeData volumes, ObjectSelection selection)
    {
        _past = past;
        _live = live;
        _volumes = volumes;
        _unreadable = past.Unreadable.Concat(live.Unreadable).DistinctBy(kind => kind.Key).ToDictionary();
        foreach (var name in selection.Names.DefaultIfEmpty())
            Select(name, selection);
        AddDependents();
        AddTokens();
        AddClaims();
        AddVolumes();
        AddParents();
    }

    /// <summary>As they were then.</summary>
    public IEnumerable<ApiObject> Then => _then.Values.Where(IsReadable);

    /// <summary>Those that did not exist then, or were being deleted.</summary>
    public IEnumerable<ApiObject> Later => _now.Values.Where(item => _past.FindLasting(item.Id) is null && IsReadable(item));

    /// <summary>The kinds that the selection may have objects of, and that cannot be compared.</summary>
    public Dictionary<string, string> Unreadable { get; } = [];

    public bool Has(ObjectId id) => _then.ContainsKey(id);

    private bool IsReadable(ApiObject item) => !_unreadable.ContainsKey(item.Kind);

    private void Select(ObjectName? name, ObjectSelection selection)
    {
        var old = _past.Select(name, selection);
        var present = _live.Select(name, selection);
        var unreadable = UnreadableIn(name, [.. old, .. present]).ToList();
        if (old.Count + present.Count + unreadable.Count == 0)
            throw new ClusterException($"{name?.ToString() ?? "the selection"} matches no object, neither then nor now")
            {
                Hint = "check -n NAMESPACE, and find a time before the deletion with: ballast history",
            };
        if (name?.Name is not null && old is [var named])
            RequireRestorable(named);
        unreadable.ForEach(kind => Unreadable[kind] = _unreadable[kind]);
        foreach (var item in present.Concat(present.SelectMany(_live.ContentOf)))
            _now[item.Id] = item;
        // What has got the selected labels only since is reverted, and not taken for new.
        foreach (var item in old.Concat(old.SelectMany(_past.ContentOf)).Concat(_now.Keys.Select(_past.Find).OfType<ApiObject>()))
            _then[item.Id] = item;
    }

    private IEnumerable<string> UnreadableIn(ObjectName? name, List<ApiObject> selected) =>
        from resource in _past.Resources
        where _unreadable.ContainsKey(resource.Kind)
        let isWhole = name is null || selected.Exists(item => item.Kind == Kinds.Namespace)
        where
            (isWhole && resource.IsNamespaced)
            || (name is not null && (resource.IsCalled(name) || resource.IsIn(name)))
            || selected.Exists(item => item.Id == new ObjectId(Kinds.Definition, null, resource.Name))
        select resource.Kind;

    private void RequireRestorable(ApiObject named)
    {
        // If it has come back since, this is the way back from an undo.
        if (_past.FindLasting(named.Id) is null && _live.FindLasting(named.Id) is null)
            throw new ClusterException($"{named} was already being deleted then")
            {
                Hint = "an earlier time: ballast history shows when it began",
            };
        if (Derived.Is(named, _past))
            throw new ClusterException(
                named.Controller is { } owner
                    ? $"a controller makes {named}: name its {owner} instead"
                    : $"the cluster keeps {named} by itself",
                2
            );
    }

    /// <summary>What the garbage collector has taken with its owner, such as the Secret that an operator has generated.</summary>
    private void AddDependents()
    {
        var gone = new Queue<ApiObject>(_then.Values.Where(item => _live.FindLasting(item.Id)?.Uid != item.Uid));
        while (gone.TryDequeue(out var owner))
        {
            foreach (var dependent in _past.DependentsOf(owner).Where(dependent => _then.TryAdd(dependent.Id, dependent)))
                gone.Enqueue(dependent);
        }
        // An undo that was interrupted may have restored both, and not linked them yet.
        foreach (var dependent in _then.Values.SelectMany(_past.DependentsOf).Where(IsGoneOrOrphaned).ToList())
            _then.TryAdd(dependent.Id, dependent);

        bool IsGoneOrOrphaned(ApiObject dependent) =>
            _live.FindLasting(dependent.Id) is { } present
                ? present.Uid == dependent.Uid && !present.Owners.Any()
                : Kinds.IsRevision(dependent.Kind);
    }

    /// <summary>The token controller deletes a ServiceAccount's token Secrets with it, although it does not own them.</summary>
    private void AddTokens()
    {
        foreach (var token in _past.OfKind("Secret").Where(secret => _live.FindLasting(secret.Id) is null))
        {
            if (Content.AccountOf(token) is { } account && Has(account) && _live.FindLasting(account) is null)
                _then.TryAdd(token.Id, token);
        }
    }

    private void AddClaims()
    {
        var sets = _then.Values.SelectMany(item => StatefulSets.Below(item, _past)).DistinctBy(set => set.Id).ToList();
        foreach (var claim in sets.SelectMany(set => StatefulSets.ClaimsOf(set, _past)))
        {
            var isWhole = _volumes.Of(claim) is { } volume
                ? _volumes.UserOf(volume)?.Id == claim.Id && _live.FindLasting(volume.Id) is { } kept && !VolumeData.IsHeld(kept)
                : _live.FindLasting(claim.Id) is not null;
            if (!isWhole)
                _then.TryAdd(claim.Id, claim);
        }
    }

    private void AddVolumes()
    {
        foreach (var claim in _then.Values.Where(item => item.Kind == Kinds.Claim && !Derived.Is(item, _past)).ToList())
        {
            if (_past.FindLasting(claim.Id) is null || _volumes.Of(claim) is not { } volume)
                continue;
            if (_live.FindLasting(volume.Id) is null && _volumes.WhyLost(volume, claim.Id) is null)
                _then.TryAdd(volume.Id, volume);
        }
    }

    private void AddParents()
    {
        foreach (var parent in _then.Values.SelectMany(_past.ParentsOf).Where(parent => _live.FindLasting(parent.Id) is null).ToList())
            _then.TryAdd(parent.Id, parent);
    }
}
