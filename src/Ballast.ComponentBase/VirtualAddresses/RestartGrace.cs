namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// For an address that the kernel serves without the holder's process. It stays while that restarts, and the other hosts leave it there for
/// as long as that kernel answers for it.
/// </summary>
/// <param name="IsEnding">Whether the holder is stopped because its process ends. Otherwise it hands the address on.</param>
/// <param name="HolderMayHang">Whether a silent holder is in doubt although its kernel answers.</param>
public sealed record RestartGrace(Func<bool> IsEnding, Func<bool> HolderMayHang)
{
    /// <summary>Covers the first rounds of a kubelet's back-off. The kernel drops the address after that.</summary>
    internal static readonly TimeSpan Period = TimeSpan.FromSeconds(60);

    /// <summary>Enough for a restart that works.</summary>
    private static readonly TimeSpan WhileOutdated = TimeSpan.FromSeconds(10);

    /// <summary>The time since the address last lost an endpoint. A holder that has been silent for longer still sends there.</summary>
    public Func<TimeSpan?> SinceEndpointLeft { get; init; } = () => null;

    /// <param name="silence">Of the holder's process.</param>
    internal bool Lasts(TimeSpan silence) => !HolderMayHang() && silence < (SinceEndpointLeft() < silence ? WhileOutdated : Period);
}
