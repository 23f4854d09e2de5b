using System.Text.Json;
using Ballast.ComponentBase.Revocations;
using Microsoft.IdentityModel.JsonWebTokens;

namespace Ballast.ApiServer.Authentication.ServiceAccounts;

/// <summary>A pod's token names the certificate with which its node asked for it, and is revoked with that.</summary>
internal static class NodeTokens
{
    private const string Claim = "ballast.dev/certificate";

    public static void AddClaim(IDictionary<string, object> claims, ServiceAccountIdentity identity, ClientCertificate? requester)
    {
        if (requester is not null && requester.User == UserOf(identity))
            claims[Claim] = new Dictionary<string, object> { ["id"] = requester.Id, ["nbf"] = requester.NotBefore.ToUnixTimeSeconds() };
    }

    /// <summary>
    /// As much of that certificate as a revocation looks at; null if the token has no node. A token that names none, as older servers'
    /// do, ends if its node is revoked after it was issued.
    /// </summary>
    public static ClientCertificate? CertificateOf(JsonWebToken token, ServiceAccountIdentity identity)
    {
        if (UserOf(identity) is not { } user)
            return null;
        var (id, notBefore) = token.TryGetPayloadValue<JsonElement>(Claim, out var named)
            ? ($"{named.GetProperty("id")}", DateTimeOffset.FromUnixTimeSeconds(named.GetProperty("nbf").GetInt64()))
            : (
                "",
                DateTimeOffset.UnixEpoch
                    + TimeSpan.FromTicks(Math.Max(0, (token.IssuedAt - DateTime.UnixEpoch).Ticks))
                    - Revocation.Backdating
            );
        return new(id, "", user, [], notBefore, DateTimeOffset.MaxValue);
    }

    private static string? UserOf(ServiceAccountIdentity identity) => identity.Node is { } node ? $"system:node:{node.Name}" : null;
}
