using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models;

/// <summary>An Ethernet segment: hosts that compete for an address, and a neighbour that follows their announcements.</summary>
internal sealed class VirtualAddressLink
{
    private static readonly VirtualAddress Address = new(IPAddress.Parse("192.0.2.10"), 24, "eth0");

    private readonly World _world;
    private readonly Host _neighbour;
    private readonly OrderedDictionary<Host, Interface> _interfaces = [];

    public VirtualAddressLink(IReadOnlyList<Host> candidates, Host neighbour)
    {
        (_world, _neighbour) = (neighbour.World, neighbour);
        foreach (var host in candidates)
        {
            _interfaces[host] = new(this, host);
            host.LostPower += () => _interfaces[host].HasUntil = 0;
        }
    }

    /// <summary>Where the neighbour sends its packets.</summary>
    public Host? Target { get; private set; }

    /// <summary>The sabotage: a holder hears no other.</summary>
    public bool HoldersAreDeaf { get; init; }

    public IEnumerable<Host> Owners => _interfaces.Keys.Where(Has);

    public bool IsReachable => Target is not null && Has(Target) && _world.Network.Connects(_neighbour, Target);

    public string? Problem =>
        Owners.ToList() is not [var owner] ? $"the address is on {Owners.Count()} hosts"
        : owner != Target ? $"{owner} has the address, and its neighbour sends to {Target}"
        : null;

    public bool Has(Host host) => _world.Now < _interfaces[host].HasUntil;

    public Interface Of(Host host) => _interfaces[host];

    /// <summary>With the timing of the API's endpoint.</summary>
    public VirtualAddressHolder HolderIn(Process process, Func<bool> isFit, Func<bool> serves, Func<bool> isPrompt)
    {
        _interfaces[process.Host].Heard(); // A new socket has nothing to read.
        return new(Address, _interfaces[process.Host], isFit, process, process.Log)
        {
            Silence = VirtualAddressHolder.ShortSilence,
            Serves = serves,
            IsPrompt = isPrompt,
        };
    }

    private void Follow(Host host)
    {
        if (Target != host)
            _world.Moved($"the address goes from {Target} to {host}");
        Target = host;
    }

    internal sealed class Interface(VirtualAddressLink link, Host host) : IInterface
    {
        private Claim? _heard;

        public double HasUntil { get; set; }

        public int Announcements { get; private set; }

        /// <summary>Those that neighbours follow.</summary>
        public int LoudAnnouncements { get; private set; }

        public bool WasLeft => link.Has(host);

        public bool WasAnswered => false;

        public Claim Claim(bool isFit) => new(isFit, host.Index);

        public Task KeepAsync(TimeSpan lifetime, CancellationToken cancel) => Expire(host.World.Now + lifetime.TotalSeconds);

        public Task RemoveAsync(CancellationToken cancel) => Expire(0);

        public void Announce(bool isFit, bool quietly = false)
        {
            (Announcements, LoudAnnouncements) = (Announcements + 1, LoudAnnouncements + (quietly ? 0 : 1));
            var claim = Claim(isFit);
            foreach (var (other, socket) in link._interfaces)
            {
                if (other != host)
                    host.World.Network.Send(host, other, () =>
                        socket._heard = ComponentBase.VirtualAddresses.Claim.Greatest(socket._heard, claim)
                    );
            }
            if (!quietly)
                host.World.Network.Send(host, link._neighbour, () => link.Follow(host));
        }

        public Claim? Heard()
        {
            (var heard, _heard) = (_heard, null);
            return link.HoldersAreDeaf && link.Has(host) ? null : heard;
        }

        public void Probe() => host.World.Fail("the address of a process waits for that to restart");

        public void Dispose() { }

        private Task Expire(double at)
        {
            HasUntil = at;
            return Task.CompletedTask;
        }
    }
}
