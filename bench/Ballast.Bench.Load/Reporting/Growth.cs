namespace Ballast.Bench.Load.Reporting;

/// <summary>A work's figure at two sizes, the second ten times the first.</summary>
/// <param name="Small">In the work's unit.</param>
/// <param name="Large">Likewise.</param>
/// <param name="Allowed">How many times more work the large one is.</param>
internal sealed record Growth(double Small, double Large, int Allowed)
{
    // Two runs of the same size differ by nearly this much.
    private const double Noise = 1.25;

    public double Factor => Large / Small;

    public bool IsInProportion => Factor <= Allowed * Noise;

    public static Growth? Of(Result small, Result? large) =>
        (small.Ours, large?.Ours, small.Work.GrowsBy) is ({ } from, { } to, { } allowed) ? new(from, to, allowed) : null;
}
