using System.Runtime.InteropServices;

namespace Ballast.Proxy.Kernel;

/// <summary>
/// An nftables table in both IP families. Owners declare what they want in it, and <see cref="CommitAsync"/> sends the difference to the
/// kernel in one transaction. An object stays as long as any owner wants it. Only <see cref="WatchAsync"/> may run beside the rest.
/// </summary>
internal sealed class NftTable(string name, NetworkTools tools, Repairs? repairs = null)
{
    /// <summary>An empty chain. Flushing it fails if somebody has deleted the table.</summary>
    private const string Canary = "canary";

    private readonly Dictionary<object, NftObject[]> _owned = [];
    private readonly Dictionary<NftObject, int> _owners = [];
    private readonly Dictionary<IPFamily, int> _rules = IPFamily.Both.ToDictionary(family => family, _ => 0);
    private readonly Dictionary<IPFamily, ulong?> _handles = [];
    private readonly Lock _lock = new(); // Guards the two above, and the three below.
    private bool _isCommitting;
    private bool _mustCheck;
    private bool _wasDamaged;
    private HashSet<NftObject> _added = [];
    private HashSet<NftObject> _removed = [];

    /// <summary>False at first, after a failure, and after somebody else has changed the table. The next commit replaces it then.</summary>
    public bool IsInSync { get; private set; }

    /// <summary>Replaces what this owner wants. Two owners must not want different things under the same name or key.</summary>
    public void Declare(object owner, IEnumerable<NftObject> objects)
    {
        _owned.Remove(owner, out var before);
        NftObject[] wanted = [.. objects];
        foreach (var item in wanted)
            Hold(item);
        foreach (var item in before ?? [])
            Release(item);
        if (wanted.Length > 0)
            _owned[owner] = wanted;
    }

    /// <summary>
    /// Like <see cref="Declare"/>, but one object at a time, so that a commit may follow any step. The new objects come in their order, and
    /// then the old ones go in reverse. So an object must be listed after all that it needs, and a chain must not change under its name.
    /// </summary>
    /// <returns>For each step, whether it changes the kernel. Take them all before the owner declares anything else.</returns>
    public IEnumerable<bool> DeclareInSteps(object owner, IEnumerable<NftObject> objects)
    {
        var before = _owned.Remove(owner, out var known) ? known : [];
        var mapped = before.OfType<NftElement>().Where(e => e.Value is not null).ToDictionary(e => (e.Set, e.Key));
        var wanted = new List<NftObject>();
        foreach (var item in objects)
        {
            wanted.Add(item);
            var isNew = Hold(item);
            // A key has only one value at a time.
            if (item is NftElement element && mapped.Remove((element.Set, element.Key), out var replaced))
                Release(replaced);
            // A set comes with the next object: nft 1.0.6 cannot always use one that an earlier transaction has created.
            if (item is not NftSet)
                yield return isNew;
        }
        foreach (var item in Enumerable.Reverse(before))
        {
            // For the same reason, a set goes together with its chain.
            if (item is not NftElement element)
                Release(item);
            else if (element.Value is null || mapped.ContainsKey((element.Set, element.Key)))
                yield return Release(item);
        }
        if (wanted.Count > 0)
            _owned[owner] = [.. wanted];
    }

    /// <param name="cancel">Leaves the kernel with either the old rules or the new ones.</param>
    /// <returns>Whether the whole table was written.</returns>
    /// <exception cref="KernelException">Nothing is lost: the next commit writes everything.</exception>
    public async Task<bool> CommitAsync(CancellationToken cancel)
    {
        bool isPartial;
        lock (_lock)
        {
            if (_mustCheck)
                Check();
            if (IsInSync && _added.Count + _removed.Count == 0)
                return false;
            isPartial = IsInSync;
            IsInSync = false;
            _isCommitting = true;
        }
        try
        {
            if (isPartial && await TryChangeAsync(cancel))
                return false;
            await ReplaceAsync(cancel);
            return true;
        }
        finally
        {
            lock (_lock)
                _isCommitting = false;
        }
    }

    /// <summary>Notices when somebody else deletes or replaces the table, or adds or removes rules. Elements are not compared.</summary>
    /// <param name="commitSoon">Asks the owner for a commit, which repairs that.</param>
    /// <param name="cancel">Ends the watch.</param>
    public Task WatchAsync(Action commitSoon, CancellationToken cancel)
    {
        uint? seen = null;
        return repairs!.WatchAsync($"the table {name}", Look, cancel);

        Task Look(CancellationToken _)
        {
            var generation = tools.Ruleset.Generation();
            lock (_lock)
            {
                _mustCheck |= generation != seen;
                seen = generation;
                // A table that is never at rest is checked by its next commit.
                if (_mustCheck && !_isCommitting)
                    Check();
                if (_mustCheck || _wasDamaged)
                    commitSoon();
            }
            return Task.CompletedTask;
        }
    }

    /// <summary>Has nft and the kernel try a table of these objects, and changes nothing.</summary>
    /// <returns>Why they refuse it; null if they do not.</returns>
    public async Task<string?> RefusalAsync(IEnumerable<NftObject> objects, CancellationToken cancel)
    {
        try
        {
            var commands = InBoth(table => $"add table {table}").Concat(Changes([], [.. objects.Distinct()]));
            await tools.RunScriptAsync(["nft", "--check", "-f"], commands, cancel);
            return null;
        }
        catch (KernelException refused)
        {
            return refused.Message;
        }
    }

    /// <summary>Removes the table from the kernel, if it is there.</summary>
    public Task DeleteAsync(CancellationToken cancel)
    {
        lock (_lock)
        {
            IsInSync = false;
            _wasDamaged = false;
        }
        return RunAsync(Deletion, cancel);
    }

    private void Check()
    {
        var generation = tools.Ruleset.Generation();
        var differs = IsInSync && Differs();
        // A listing is not to be trusted if any table has changed in the middle of it.
        _mustCheck = differs && generation != tools.Ruleset.Generation();
        if (differs && !_mustCheck)
        {
            IsInSync = false;
            _wasDamaged = true;
        }
    }

    private bool Differs() =>
        IPFamily.Both.Any(ip => tools.Ruleset.HandleOf(ip, name) != _handles[ip] || tools.Ruleset.RulesOf(ip, name).Count != _rules[ip]);

    /// <returns>False if it failed because somebody else has changed the table.</returns>
    private async Task<bool> TryChangeAsync(CancellationToken cancel)
    {
        (var added, var removed, _added, _removed) = (_added, _removed, [], []);
        try
        {
            await RunAsync(InBoth(table => $"flush chain {table} {Canary}").Concat(Changes(removed, added)), cancel);
        }
        catch (KernelException) when (Differs())
        {
            lock (_lock)
                _wasDamaged = true;
            return false;
        }
        lock (_lock)
        {
            foreach (var family in IPFamily.Both)
                _rules[family] += CountRules(added, family) - CountRules(removed, family);
            IsInSync = true;
        }
        return true;
    }

    private async Task ReplaceAsync(CancellationToken cancel)
    {
        _added = [];
        _removed = [];
        var empty = Deletion.Concat(InBoth(table => $"add table {table}; add chain {table} {Canary}"));
        await RunAsync(empty.Concat(Changes([], _owners.Keys)), cancel);
        lock (_lock)
        {
            // No table has the handle 0, so one that is gone again by now differs.
            foreach (var family in IPFamily.Both)
                (_handles[family], _rules[family]) = (tools.Ruleset.HandleOf(family, name) ?? 0, CountRules(_owners.Keys, family));
            if (_wasDamaged)
                repairs?.Report("nftables", $"Another program deleted or changed the nftables table {name}: wrote it again");
            IsInSync = true;
            _wasDamaged = false;
        }
    }

    private static int CountRules(IEnumerable<NftObject> objects, IPFamily family) =>
        objects.OfType<NftChain>().Where(chain => chain.Family == family).Sum(chain => chain.Lines.Length);

    private bool Hold(NftObject item) =>
        ++CollectionsMarshal.GetValueRefOrAddDefault(_owners, item, out _) == 1 && !_removed.Remove(item) && _added.Add(item);

    private bool Release(NftObject item) => --_owners[item] == 0 && _owners.Remove(item) && !_added.Remove(item) && _removed.Add(item);

    private IEnumerable<string> Deletion => InBoth(table => $"add table {table}; delete table {table}");

    private IEnumerable<string> InBoth(Func<string, string> command) => IPFamily.Both.Select(family => command($"{family} {name}"));

    private Task RunAsync(IEnumerable<string> commands, CancellationToken cancel) => tools.RunScriptAsync(["nft", "-f"], commands, cancel);

    /// <summary>Ordered so that nothing refers to an object that does not exist.</summary>
    private IEnumerable<string> Changes(IReadOnlyCollection<NftObject> removed, IReadOnlyCollection<NftObject> added)
    {
        foreach (var set in removed.OfType<NftElement>().GroupBy(e => (e.Family, e.Set), e => e.Key))
            yield return $"delete element {set.Key.Family} {name} {set.Key.Set} {{ {string.Join(", ", set)} }}";
        foreach (var chain in removed.OfType<NftChain>())
            yield return $"flush chain {chain.Family} {name} {chain.Name}";

        var chains = added.OfType<NftChain>().ToList();
        foreach (var set in added.OfType<NftSet>())
            yield return $"add {set.Keyword} {set.Family} {name} {set.Name} {{ {set.Definition}; }}";
        foreach (var chain in chains)
            yield return $"add chain {chain.Family} {name} {chain.Name}{(chain.Hook is null ? "" : $" {{ type {chain.Hook}; }}")}";
        foreach (var chain in chains)
        {
            foreach (var rule in chain.Lines)
                yield return $"add rule {chain.Family} {name} {chain.Name} {rule}";
        }
        foreach (
            var set in added.OfType<NftElement>().GroupBy(e => (e.Family, e.Set), e => e.Value is null ? e.Key : $"{e.Key} : {e.Value}")
        )
            yield return $"add element {set.Key.Family} {name} {set.Key.Set} {{ {string.Join(", ", set)} }}";

        foreach (var chain in removed.OfType<NftChain>().ExceptBy(chains.Select(c => (c.Family, c.Name)), c => (c.Family, c.Name)))
            yield return $"delete chain {chain.Family} {name} {chain.Name}";
        foreach (var set in removed.OfType<NftSet>())
            yield return $"delete {set.Keyword} {set.Family} {name} {set.Name}";
    }
}
