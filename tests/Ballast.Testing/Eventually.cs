using System.Diagnostics;
using Xunit;

namespace Ballast.Testing;

/// <summary>Polls for a condition, with a deadline.</summary>
public static class Eventually
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Completes when <paramref name="holds"/> gives true; fails the test if it does not within 20 s, or <paramref name="patience"/>.
    /// </summary>
    public static Task TrueAsync(Func<bool> holds, string what = "the condition", TimeSpan? patience = null) =>
        TrueAsync(() => Task.FromResult(holds()), what, patience);

    /// <inheritdoc cref="TrueAsync(Func{bool}, string, TimeSpan?)"/>
    public static async Task TrueAsync(Func<Task<bool>> holds, string what = "the condition", TimeSpan? patience = null)
    {
        var watch = Stopwatch.StartNew();
        while (!await holds())
        {
            if (watch.Elapsed > (patience ?? Patience))
                Assert.Fail($"{what} did not come true within {watch.Elapsed.TotalSeconds:0} s");
            await Task.Delay(5);
        }
    }
}
