using Ballast.Admin.Manifests;

namespace Ballast.Admin.Configuration;

/// <summary>
/// The values of <c>--service-account-issuer</c>. The first signs tokens, and the tokens of all are accepted. A pod keeps its token for up
/// to a year, so an issuer that has signed stays trusted when another replaces it.
/// </summary>
public static class ServiceAccountIssuers
{
    public const string Flag = "service-account-issuer";

    /// <summary>The new signer, if the cluster's API servers would refuse its tokens so far; else null.</summary>
    public static string? Untrusted(ClusterConfiguration current, ClusterConfiguration wanted) =>
        Listed(current).Concat(current.FormerIssuers).Contains(Listed(wanted)[0]) ? null : Listed(wanted)[0];

    /// <summary>The API server's extra flags, with the former issuers.</summary>
    internal static IReadOnlyList<KeyValuePair<string, string>> ArgumentsOf(ClusterConfiguration cluster)
    {
        if (cluster.FormerIssuers.Count == 0)
            return cluster.ApiServerArguments;
        var issuers = Listed(cluster).Union(cluster.FormerIssuers).Select(issuer => KeyValuePair.Create(Flag, issuer));
        return [.. cluster.ApiServerArguments.Where(flag => flag.Key != Flag), .. issuers];
    }

    /// <summary>One that the flags list is no former one any more, so it goes when it leaves them.</summary>
    internal static IReadOnlyList<string> FormerOf(ClusterConfiguration current, ClusterConfiguration wanted) =>
        [.. current.FormerIssuers.Append(Listed(current)[0]).Except(Listed(wanted))];

    /// <summary>Null without former issuers.</summary>
    internal static string? Warning(ClusterConfiguration cluster) =>
        cluster.FormerIssuers.Count == 0
            ? null
            : $"the former {Flag} {string.Join(", ", cluster.FormerIssuers)} stays trusted, because pods may have its tokens: "
                + "to end that, list it after the new one, apply that, and remove it again";

    private static List<string> Listed(ClusterConfiguration cluster) =>
        [
            .. cluster
                .ApiServerArguments.Where(flag => flag.Key == Flag)
                .Select(flag => flag.Value)
                .DefaultIfEmpty(ControlPlaneManifests.Issuer),
        ];
}
