namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>What a host has lately sent to a neighbour, and got an answer to.</summary>
internal enum Reach
{
    None,

    /// <summary>Only ARP or neighbour solicitations.</summary>
    Link,

    /// <summary>Pings of full size.</summary>
    Full,
}

/// <summary>How well a host would serve an address, by its own account.</summary>
/// <param name="ReachesRouter">Also true on a link without one.</param>
internal readonly record struct Standing(Reach Reach, bool ReachesRouter, Fitness Fitness)
{
    /// <summary>Greater is better. Hosts are only compared, so a fault that all of them have moves nothing.</summary>
    public int Rank => Fitness == Fitness.None || Reach == Reach.None ? 0 : (Fitness > Fitness.Unfit ? 32 : 0) + 4 * Network + (int)Fitness;

    /// <summary>As in an <see cref="Announcement"/>.</summary>
    public bool IsFit => Fitness == Fitness.Fit && Reach > Reach.None;

    /// <summary>The part of <see cref="Rank"/> that all addresses of a host share.</summary>
    public int Network => 2 * (int)Reach + (ReachesRouter ? 1 : 0);
}
