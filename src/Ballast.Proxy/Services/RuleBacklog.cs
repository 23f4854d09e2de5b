using Ballast.ComponentBase.Sharing;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Services;

/// <summary>
/// Keeps transactions short, so that a large Service does not delay the others. A changed Service gets a share of the next transaction,
/// which is enough for most. The rest is spread over the following ones, with namespaces taking turns. Not thread-safe.
/// </summary>
/// <param name="table">Where the rules are declared.</param>
/// <param name="rulesOf">What a destination needs now, in the order that <see cref="NftTable.DeclareInSteps"/> asks for.</param>
/// <param name="declared">Told of a destination whose new rules are complete with the next commit.</param>
internal sealed class RuleBacklog(NftTable table, Func<Destination, IEnumerable<NftObject>> rulesOf, Action<Destination> declared)
{
    /// <summary>Work is counted in objects compared. Sending one to the kernel takes about this many times as long.</summary>
    private const int ChangeCost = 10;
    private const int Share = 250 * ChangeCost;
    private const int NamespaceShare = 4 * Share;

    private readonly FairQueue<(string Namespace, Destination Destination)> _turns = new(new(turn => turn.Namespace, MostWorkers: 1));
    private readonly HashSet<Destination> _queued = [];
    private readonly HashSet<Destination> _outdated = [];
    private readonly Dictionary<Destination, IEnumerator<bool>> _begun = [];
    private readonly Dictionary<string, int> _spent = []; // On the next transaction, by namespace.

    public bool IsEmpty => _turns.Count == 0;

    /// <summary>Takes the destinations of one Service that has changed.</summary>
    public void Add(string ns, IEnumerable<Destination> destinations)
    {
        var spent = _spent.GetValueOrDefault(ns);
        var limit = Math.Min(spent + Share, NamespaceShare);
        foreach (var destination in destinations)
        {
            _outdated.Add(destination);
            spent += Advance(ns, destination, limit - spent);
        }
        _spent[ns] = spent;
    }

    /// <summary>Completes the next transaction with one share of what is waiting, or with all of it.</summary>
    public void Fill(bool all)
    {
        _spent.Clear();
        for (var left = all ? int.MaxValue : Share; left > 0 && _turns.TryTake(out var turn); )
        {
            _queued.Remove(turn.Destination);
            left -= Advance(turn.Namespace, turn.Destination, left);
            _turns.Finish(turn);
        }
    }

    /// <summary>Works on a destination, and queues it if that was not enough. Returns the work done.</summary>
    private int Advance(string ns, Destination destination, int allowed)
    {
        var work = 0;
        while (work < allowed)
        {
            if (!_begun.TryGetValue(destination, out var steps))
            {
                if (!_outdated.Remove(destination))
                    return work;
                _begun[destination] = steps = table.DeclareInSteps(destination, rulesOf(destination)).GetEnumerator();
            }
            if (steps.MoveNext())
                work += steps.Current ? ChangeCost : 1;
            else if (_begun.Remove(destination))
                declared(destination);
        }
        if (_queued.Add(destination))
            _turns.Add((ns, destination));
        return work;
    }
}
