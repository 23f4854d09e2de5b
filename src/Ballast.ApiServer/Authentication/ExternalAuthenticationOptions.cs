using Ballast.ApiServer.Authentication.Jwt;

namespace Ballast.ApiServer.Authentication;

/// <summary>The flags about identities from outside the cluster. A path that is not set is empty.</summary>
public sealed record ExternalAuthenticationOptions
{
    /// <summary><c>--authentication-config</c>.</summary>
    public string ConfigFile { get; init; } = "";

    /// <summary>What the <c>--oidc-*</c> flags amount to; null without them.</summary>
    public JwtConfiguration? Oidc { get; init; }

    public IReadOnlyList<string> OidcSigningAlgorithms { get; init; } = ["RS256"];

    public string WebhookConfigFile { get; init; } = "";

    public string WebhookVersion { get; init; } = "v1beta1";

    public TimeSpan WebhookCacheTtl { get; init; } = TimeSpan.FromMinutes(2);
}
