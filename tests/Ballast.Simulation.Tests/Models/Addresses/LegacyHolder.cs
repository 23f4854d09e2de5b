using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models.Addresses;

/// <summary>
/// The election of release 0.10.0, for a host that is fit: it announces five times a second, takes the address when it hears nothing,
/// and gives way to a greater MAC address.
/// </summary>
/// <param name="isOfPool">It then asks a silent holder's kernel first, for up to a minute.</param>
internal sealed class LegacyHolder(Kernel link, Process process, bool isOfPool)
{
    public async Task RunAsync(CancellationToken stop)
    {
        var (vip, world) = (Segment.Vip, process.World);
        var (holds, heardAt, announcedAt) = (false, world.Now, world.Now);
        for (link.Open(); !stop.IsCancellationRequested; await process.DelayAsync(0.2, CancellationToken.None))
        {
            var packets = link.Receive();
            var other = packets.OfType<Announcement>().MaxBy(claim => (claim.IsFit, claim.Sender));
            announcedAt = holds || other is not null ? world.Now : announcedAt;
            var awaitsRestart = isOfPool && world.Now - announcedAt < 60;
            heardAt = holds || other is not null || (awaitsRestart && packets.OfType<NeighbourReply>().Any()) ? world.Now : heardAt;
            holds = other is null
                ? holds || world.Now - heardAt >= (isOfPool ? 1 : 0.7)
                : !other.IsFit || (holds && link.Hardware > other.Sender);
            if (holds)
            {
                link.Keep(vip, isOfPool ? RestartGrace.Period : Candidacy.Lifetime);
                link.Announce(vip.Address, isFit: true, quietly: false);
                continue;
            }
            await link.RemoveAsync(vip, resets: true);
            if (awaitsRestart && world.Now - announcedAt > 0.3)
                link.Probe(vip.Address, holder: null);
        }
        if (!holds || isOfPool)
            return;
        link.Announce(vip.Address, isFit: false, quietly: false);
        await process.DelayAsync(0.4, CancellationToken.None);
        await link.RemoveAsync(vip, resets: true);
    }
}
