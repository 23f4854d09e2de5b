using Ballast.Admin.ApiEndpoints;
using Ballast.Admin.Bird;
using Ballast.Admin.Hosts;

namespace Ballast.Apply.Facts;

/// <summary>How a host's BIRD differs from the file's <c>bgp</c>.</summary>
/// <param name="IsWanted">False if it is to go.</param>
/// <param name="Announced">What one that is to go still announces; null if it does not answer.</param>
internal sealed record BgpFacts(bool IsWanted, IReadOnlyList<string>? Announced)
{
    /// <returns>Null if the host is as the file says.</returns>
    /// <param name="hasOldPassword">Whether the host is about to get another.</param>
    public static async Task<BgpFacts?> OfAsync(BgpChange change, HostPaths paths, bool hasOldPassword, CancellationToken cancel)
    {
        if (change.IsWanted)
            return hasOldPassword || change.IsNeeded ? new(IsWanted: true, []) : null;
        return change.IsNeeded ? new(IsWanted: false, await AnnouncedAsync(new(paths), cancel)) : null;
    }

    private static async Task<IReadOnlyList<string>?> AnnouncedAsync(HostBird bird, CancellationToken cancel)
    {
        try
        {
            return bird.IsSetUp ? await bird.Control.AddressesAsync(cancel) : [];
        }
        catch (IOException)
        {
            return null;
        }
    }
}
