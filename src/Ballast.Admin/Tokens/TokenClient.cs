using Ballast.Client;

namespace Ballast.Admin.Tokens;

/// <summary>Calls a cluster's endpoint with a join token. The token stays in memory, so a killed process leaves nothing behind.</summary>
internal static class TokenClient
{
    /// <summary>The caller disposes of it.</summary>
    public static ApiClient Create(ClusterInfo cluster, BootstrapToken token) =>
        ClientFactory.Create(cluster.Server, cluster.CaPem, token.Text, "ballast");
}
