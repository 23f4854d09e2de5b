namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>How well a host serves an address, if traffic reaches it. The numbers are those in heartbeats.</summary>
public enum Fitness
{
    /// <summary>It must not hold the address, and only tells the others whom it hears.</summary>
    None = 0,

    /// <summary>It does not serve, but is better than no holder.</summary>
    Unfit = 1,

    /// <summary>It serves, but others should.</summary>
    Backup = 2,
    Fit = 3,
}

/// <summary>The terms on which a host competes for an address. The functions are called ten times a second, and must not wait.</summary>
public sealed record Candidacy(Func<Fitness> Fitness)
{
    /// <summary>The kernel drops the address of a holder that hangs after this. It counts whole seconds.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Whether this host has served well for a while. Only then does it take the address at once from a holder that is not fit: when
    /// all are slow, one lucky check makes any of them fit.
    /// </summary>
    public Func<bool> IsPrompt { get; init; } = () => true;

    /// <summary>For how long a holder may be unfit beside a better host, if its link is as good.</summary>
    public TimeSpan UnfitGrace { get; init; }

    /// <summary>Asked while no neighbour answers: whether the address would be of use to this host's own clients.</summary>
    public Func<bool> ServesItself { get; init; } = () => false;

    /// <summary>Null if the address is of no use without this process.</summary>
    public RestartGrace? Grace { get; init; }
}
