namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>A host's claim to an address. If two hosts claim it, the greater claim wins.</summary>
/// <param name="IsFit">Whether it serves the address well: its load balancer reaches an API server, say.</param>
/// <param name="Hardware">The unique MAC address of its interface.</param>
public readonly record struct Claim(bool IsFit, long Hardware)
{
    /// <param name="isFit">As above.</param>
    /// <param name="hardware">Six bytes.</param>
    public static Claim Of(bool isFit, ReadOnlySpan<byte> hardware)
    {
        var number = 0L;
        foreach (var part in hardware)
            number = number << 8 | part;
        return new(isFit, number);
    }

    public bool IsGreaterThan(Claim other) => IsFit == other.IsFit ? Hardware > other.Hardware : IsFit;

    /// <summary>The greater of two, in the order heard. A host's later claim replaces its earlier one: it may be resigning.</summary>
    public static Claim? Greatest(Claim? earlier, Claim? later) =>
        earlier is not { } a ? later
        : later is { } b && (b.Hardware == a.Hardware || b.IsGreaterThan(a)) ? b
        : a;
}
