using Ballast.Client;

namespace Ballast.Admin.Upgrades;

/// <summary>The failures for which a host's change is undone. An interruption is none: the next run goes on from there.</summary>
internal static class ChangeFailure
{
    public static bool Is(Exception e, CancellationToken cancel) =>
        !cancel.IsCancellationRequested && (e.IsHttpFailure || e is ClusterException or IOException or UnauthorizedAccessException);

    /// <returns>Why the work has failed; null if it has not.</returns>
    public static async Task<string?> OfAsync(Func<Task> work, CancellationToken cancel)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception failed) when (Is(failed, cancel))
        {
            return failed.ApiMessage;
        }
    }
}
