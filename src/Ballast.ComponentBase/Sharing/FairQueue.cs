using System.Diagnostics.CodeAnalysis;

namespace Ballast.ComponentBase.Sharing;

/// <summary>
/// Items waiting for a worker: FIFO, or round-robin across parties if workers are shared. Not thread-safe; the owner must lock.
/// </summary>
public sealed class FairQueue<T>(FairShare<T>? share)
{
    private readonly Dictionary<string, Party> _parties = [];
    private readonly Queue<Party> _turns = []; // each party once, if it has an item that a worker may take

    public int Count { get; private set; }

    /// <summary>How many items of <paramref name="item"/>'s party are waiting.</summary>
    public int CountWith(T item) => _parties.GetValueOrDefault(NameOf(item))?.Items.Count ?? 0;

    public void Add(T item)
    {
        var name = NameOf(item);
        if (!_parties.TryGetValue(name, out var party))
            _parties[name] = party = new();
        party.Items.Enqueue(item);
        Count++;
        TryGiveTurn(party);
    }

    /// <summary>The caller works on the item until it calls <see cref="Finish"/>.</summary>
    public bool TryTake([MaybeNullWhen(false)] out T item)
    {
        item = default;
        if (!_turns.TryDequeue(out var party))
            return false;
        item = party.Items.Dequeue();
        Count--;
        party.Workers++;
        party.HasTurn = false;
        TryGiveTurn(party);
        return true;
    }

    /// <returns>Whether there is an item now that no worker could take before.</returns>
    public bool Finish(T item)
    {
        var name = NameOf(item);
        var party = _parties[name];
        party.Workers--;
        if (party is { Workers: 0, Items.Count: 0 })
            _parties.Remove(name);
        return TryGiveTurn(party);
    }

    private bool TryGiveTurn(Party party)
    {
        if (party.HasTurn || party.Items.Count == 0 || party.Workers >= (share?.MostWorkers ?? int.MaxValue))
            return false;
        _turns.Enqueue(party);
        return party.HasTurn = true;
    }

    private string NameOf(T item) => share?.PartyOf(item) ?? "";

    private sealed class Party
    {
        public Queue<T> Items { get; } = [];

        public int Workers { get; set; }

        public bool HasTurn { get; set; }
    }
}
