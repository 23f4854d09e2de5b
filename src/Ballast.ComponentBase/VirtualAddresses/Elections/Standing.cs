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
    /// <summary>
    /// Greater is better, and zero must not hold the address. Hosts are only compared, so a fault that all of them have moves nothing.
    /// </summary>
    public int Rank
    {
        get
        {
            if (Fitness == Fitness.None || Reach == Reach.None)
                return 0;

            // Each term outweighs all that follow: whether it serves at all, then its network, then whether it is preferred.
            var serves = Fitness > Fitness.Unfit ? 1 : 0;
            return 32 * serves + 4 * Network + (int)Fitness;
        }
    }

    /// <summary>As in an <see cref="Announcement"/>.</summary>
    public bool IsFit => Fitness == Fitness.Fit && Reach > Reach.None;

    /// <summary>How well it is connected, from 0 to 5: first by its reach, then by its router.</summary>
    public int Network => 2 * (int)Reach + (ReachesRouter ? 1 : 0);
}
