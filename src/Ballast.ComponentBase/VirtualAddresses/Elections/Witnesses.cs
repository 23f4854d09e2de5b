using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>The neighbours that are no candidates: the router, nodes and clients. Their kernels answer when no peer does.</summary>
/// <param name="isVirtual">A virtual address is no witness: we cannot tell which host answers for it.</param>
internal sealed class Witnesses(ILink link, Peers peers, Func<IPAddress, bool> isVirtual, ElectionClock clock)
{
    /// <summary>Each that does not answer costs the kernel an ARP request a second.</summary>
    private const int MostWitnesses = 4;

    private const int ListEvery = 2000;

    private List<IPAddress> _all = [];
    private long _listedAt = ElectionClock.Never;
    private IPAddress? _client;

    public IReadOnlyList<IPAddress> All
    {
        get
        {
            if (clock.Since(_listedAt) >= ListEvery)
            {
                _listedAt = clock.Now;
                _all = Find();
            }
            return _all;
        }
    }

    /// <summary>A neighbour that asks for a virtual address is the best witness: it is alive, and the address is there for it.</summary>
    public void NoteClient(IPAddress client)
    {
        _client = client;

        // The list is made again within one heartbeat's time.
        _listedAt = Math.Min(_listedAt, clock.Now - ListEvery + ElectionClock.HeartbeatInterval);
    }

    private List<IPAddress> Find()
    {
        // The last list is among the sources, because the kernel of a host that is cut off forgets all its neighbours.
        IPAddress?[] known = [link.Router, _client, .. link.Neighbours(), .. peers.All.Select(peer => peer.Last.Witness), .. _all];
        var candidates = peers.All.Select(peer => peer.Last.Address).Append(link.Address);
        var others = known.Except(candidates).OfType<IPAddress>();
        return [.. others.Where(address => !isVirtual(address)).Take(MostWitnesses)];
    }
}
