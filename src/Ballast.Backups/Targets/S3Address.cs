using System.Collections.Specialized;
using System.Text.RegularExpressions;
using System.Web;
using Ballast.Admin;

namespace Ballast.Backups.Targets;

/// <summary>
/// A bucket as users name it. Its settings are in the URL's query, under the names that they have in AWS's configuration, so that they
/// reach every control plane with the target.
/// </summary>
/// <param name="Endpoint">Null for Amazon's own, which follows from the region.</param>
/// <param name="Bucket">Its name.</param>
/// <param name="Prefix">Empty, or ends with a slash.</param>
internal sealed partial record S3Address(Uri? Endpoint, string Bucket, string Prefix)
{
    private static readonly string[] Settings = ["region", "profile", "addressing_style"];

    public string? Region { get; init; }

    public string? Profile { get; init; }

    /// <summary>Whether the bucket is named in the path. If not, it goes in front of the host name.</summary>
    public bool PathStyle { get; init; }

    /// <summary>Earlier releases took any query after <c>https://</c>, and a schedule that they stored must go on.</summary>
    public bool ToleratesMistakes { get; init; } = true;

    /// <summary>What in the query has no effect.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <exception cref="ClusterException">It names no bucket, or one that must not be used.</exception>
    public static S3Address Parse(string target)
    {
        if (!Uri.TryCreate(target, UriKind.Absolute, out var url) || Of(url) is not { Bucket.Length: > 0 } address)
            throw new ClusterException(
                $"\"{target}\" is not a backup target: name a folder by its full path, or a bucket as https://HOST/BUCKET/PREFIX or "
                    + "s3://BUCKET/PREFIX",
                2
            );
        // A snapshot holds every Secret of the cluster.
        if (url.Scheme == Uri.UriSchemeHttp && !url.IsLoopback)
            throw new ClusterException($"\"{target}\" would send the cluster's secrets unencrypted: use https", 2);
        var query = HttpUtility.ParseQueryString(url.Query);
        var mistakes = Mistakes(query).ToList();
        if (!address.ToleratesMistakes && mistakes is [var first, ..])
            throw new ClusterException(first, 2);
        return address with
        {
            Region = query["region"] is { } region && IsRegion(region) ? region : address.Region,
            Profile = query["profile"],
            PathStyle = query["addressing_style"] switch
            {
                "path" => true,
                "virtual" => false,
                _ => address.PathStyle,
            },
            Warnings = [.. mistakes.Select(mistake => $"ignoring a part of the target's query: {mistake}")],
        };
    }

    public static bool IsRegion(string region) => RegionName().IsMatch(region);

    /// <summary>It becomes a part of a host name and of a header.</summary>
    public static string CheckedRegion(string region) => IsRegion(region) ? region : throw new ClusterException(NotARegion(region), 2);

    public static string NotARegion(string text) => $"\"{text}\" is not the name of a region, like eu-west-1";

    private static IEnumerable<string> Mistakes(NameValueCollection query)
    {
        foreach (var unknown in query.AllKeys.Select(name => name ?? query[name]).Except(Settings))
            yield return $"a bucket has no setting \"{unknown}\": choose from {string.Join(", ", Settings)}";
        if (query["region"] is { } region && !IsRegion(region))
            yield return NotARegion(region);
        if (query["addressing_style"] is { } style and not ("path" or "virtual"))
            yield return $"addressing_style must be path or virtual, and is \"{style}\"";
    }

    private static S3Address? Of(Uri url)
    {
        var path = url.AbsolutePath.Trim('/');
        var (first, rest) = path.Split('/', 2) is [var head, var tail] ? (head, tail) : (path, "");
        if (url.Scheme == "s3")
            return new(null, url.Host, AsPrefix(path)) { ToleratesMistakes = false };
        if (url.Scheme is not ("https" or "http"))
            return null;
        var region = AmazonRegion().Match(url.Host) is { Success: true } named ? named.Groups["region"].Value : null;
        if (AmazonHost().Match(url.Host) is not { Success: true } amazon)
            return new(new(url.GetLeftPart(UriPartial.Authority)), first, AsPrefix(rest)) { Region = region, PathStyle = true };
        return amazon.Groups["bucket"] is { Success: true } bucket
            ? new(null, bucket.Value, AsPrefix(path)) { Region = region }
            : new(null, first, AsPrefix(rest)) { Region = region, PathStyle = true };

        static string AsPrefix(string folders) => folders.Length > 0 ? folders + "/" : "";
    }

    /// <summary>The plain endpoints. Those for FIPS, IPv6 or a VPC are used as they are written.</summary>
    [GeneratedRegex(@"^((?<bucket>.+)\.)?s3([.-][a-z]{2}(-[a-z]+)+-\d+)?\.amazonaws\.com(\.cn)?$")]
    private static partial Regex AmazonHost();

    [GeneratedRegex(@"[.-](?<region>[a-z]{2}(-[a-z]+)+-\d+)(\.vpce)?\.amazonaws\.com(\.cn)?$")]
    private static partial Regex AmazonRegion();

    [GeneratedRegex(@"^[A-Za-z0-9_-]{1,63}\z")]
    private static partial Regex RegionName();
}
