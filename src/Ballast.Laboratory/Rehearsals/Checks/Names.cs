namespace Ballast.Laboratory.Rehearsals.Checks;

internal static class Names
{
    private const int Most = 5;

    /// <summary><c>a, b, c, d, e and 7 more</c>.</summary>
    public static string Some(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(Most)) + (names.Count > Most ? $" and {names.Count - Most} more" : "");
}
