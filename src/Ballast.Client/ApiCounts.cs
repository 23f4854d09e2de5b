namespace Ballast.Client;

/// <summary>Sums of numbers from objects. Each may be the greatest of its type, where <c>Sum</c> throws.</summary>
public static class ApiCounts
{
    public static int Total<T>(this IEnumerable<T> items, Func<T, int> count) => int.CreateSaturating(items.Sum(item => (long)count(item)));

    public static long Total<T>(this IEnumerable<T> items, Func<T, long> count) =>
        long.CreateSaturating(items.Aggregate(Int128.Zero, (sum, item) => sum + count(item)));
}
