namespace Ballast.Fuzz;

internal static class Sizes
{
    /// <summary>Grows exponentially with the byte, so that most inputs are small and quick, and some reach the limits.</summary>
    public static int UpTo(int most, byte choice) => (int)Math.Pow(most, choice / 255.0);
}
