using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>The neighbours that are no candidates: the router, nodes and clients. Their kernels answer when no peer does.</summary>
/// <param name="isVirtual">Such an address says nothing of where an answer comes from.</param>
internal sealed class Witnesses(ILink link, Peers peers, Func<IPAddress, bool> isVirtual, ElectionClock clock)
{
    /// <summary>Each that does not answer costs the kernel an ARP request a second.</summary>
    private const int MostWitnesses = 4;

    private const int ListEvery = 2000;

    private List<IPAddress> _all = [];
    private long _listedAt = ElectionClock.Never;
    private IPAddress? _client;

    /// <summary>It keeps those that the kernel has given up on, as that of a deaf host does with all.</summary>
    public IReadOnlyList<IPAddress> All
    {
        get
        {
            if (clock.Since(_listedAt) < ListEvery)
                return _all;
            _listedAt = clock.Now;
            IPAddress?[] known = [link.Router, _client, .. link.Neighbours(), .. peers.All.Select(peer => peer.Last.Witness), .. _all];
            var others = known.Except(peers.All.Select(peer => peer.Last.Address).Append(link.Address)).OfType<IPAddress>();
            return _all = [.. others.Where(address => !isVirtual(address)).Take(MostWitnesses)];
        }
    }

    /// <summary>Who asks for a virtual address is alive, and is whom it is for.</summary>
    public void NoteClient(IPAddress client)
    {
        _client = client;
        _listedAt = Math.Min(_listedAt, clock.Now - ListEvery + ElectionClock.Beat);
    }
}
