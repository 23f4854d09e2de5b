using System.Globalization;

namespace Ballast.TestClusters.Hosting;

/// <summary>The components expect what their own processes have: no synchronization context, and the invariant culture.</summary>
internal static class OwnContext
{
    public static Task RunAsync(Func<Task> work) =>
        Task.Run(async () =>
        {
            UseInvariantCulture();
            await work();
        });

    /// <summary>Until the calling async method returns, and in all that it starts.</summary>
    public static void UseInvariantCulture() => CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
}
