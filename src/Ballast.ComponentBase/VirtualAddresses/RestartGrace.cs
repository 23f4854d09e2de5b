namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// For an address that the kernel serves without the holder's process. It stays while that restarts, and the other hosts leave it there for
/// as long as that kernel answers for it.
/// </summary>
/// <param name="IsEnding">Whether the holder is stopped because its process ends. Otherwise it hands the address on.</param>
/// <param name="HolderMayHang">Whether a holder that sends no heartbeats may hang as a whole, although its kernel answers.</param>
public sealed record RestartGrace(Func<bool> IsEnding, Func<bool> HolderMayHang)
{
    /// <summary>Covers the first rounds of a kubelet's back-off. The kernel drops the address after that.</summary>
    internal static readonly TimeSpan Period = TimeSpan.FromSeconds(60);

    /// <summary>Enough for a restart that works.</summary>
    private static readonly TimeSpan WhileOutdated = TimeSpan.FromSeconds(10);

    /// <summary>The time since the address's Service last lost an endpoint; null if it never has.</summary>
    public Func<TimeSpan?> SinceEndpointLeft { get; init; } = () => null;

    /// <param name="absence">For how long the holder's process has not been heard.</param>
    internal bool Lasts(TimeSpan absence)
    {
        if (HolderMayHang())
            return false;

        // If an endpoint has left since, the holder's kernel still sends connections there.
        var isOutdated = SinceEndpointLeft() < absence;
        return absence < (isOutdated ? WhileOutdated : Period);
    }
}
