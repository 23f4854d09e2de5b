namespace Ballast.ApiServer.FlowControl;

/// <summary>The seats that a priority level must have, would like, and may have.</summary>
internal readonly record struct SeatRequest(int Least, double Target, int Most)
{
    public double At(double fraction) => Math.Clamp(Target * fraction, Least, Most);
}

/// <summary>Moves seats from idle priority levels to busy ones (KEP-1040).</summary>
internal static class Borrowing
{
    /// <summary>The fraction of its target that every level gets, within its bounds, so that all have <paramref name="seats"/>.</summary>
    public static double FairFraction(IReadOnlyList<SeatRequest> levels, int seats)
    {
        var low = 0.0;
        var high = (double)seats;
        for (var step = 0; step < 50; step++)
        {
            var middle = (low + high) / 2;
            (low, high) = levels.Sum(level => level.At(middle)) > seats ? (low, middle) : (middle, high);
        }
        return low;
    }
}
