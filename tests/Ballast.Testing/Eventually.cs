using System.Diagnostics;
using Xunit;

namespace Ballast.Testing;

/// <summary>Polls for a condition, with a deadline.</summary>
public static class Eventually
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Completes when <paramref name="holds"/> gives true; fails the test if it does not within the <see cref="Patience"/> for 20 s,
    /// or for <paramref name="timeout"/>.
    /// </summary>
    public static Task TrueAsync(Func<bool> holds, string what = "the condition", TimeSpan? timeout = null) =>
        TrueAsync(() => Task.FromResult(holds()), what, timeout);

    /// <inheritdoc cref="TrueAsync(Func{bool}, string, TimeSpan?)"/>
    public static Task TrueAsync(Func<Task<bool>> holds, string what = "the condition", TimeSpan? timeout = null) =>
        TrueAsync(holds, () => what, timeout);

    /// <summary>With a message that can tell what was seen last.</summary>
    public static async Task TrueAsync(Func<Task<bool>> holds, Func<string> what, TimeSpan? timeout = null)
    {
        var watch = Stopwatch.StartNew();
        while (!await holds())
        {
            if (watch.Elapsed > Patience.Of(timeout ?? Timeout))
                Assert.Fail($"{what()} did not come true within {watch.Elapsed.TotalSeconds:0} s");
            await Task.Delay(5);
        }
    }
}
