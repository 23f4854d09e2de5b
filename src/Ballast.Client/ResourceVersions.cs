using System.Globalization;

namespace Ballast.Client;

/// <summary>resourceVersions as numbers. Within one cluster, greater means newer.</summary>
public static class ResourceVersions
{
    /// <returns>0, which is older than any version, if the text is not a version.</returns>
    public static long Parse(string? resourceVersion) =>
        long.TryParse(resourceVersion, NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : 0;
}
