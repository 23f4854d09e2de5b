using System.Text.Json;
using Ballast.ApiMachinery.Objects;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Ballast.ApiServer.Authentication.Jwt;

/// <summary>Verifies the tokens of one issuer (RFC 7519).</summary>
internal sealed class JwtAuthenticator(JwtConfiguration configuration, IReadOnlyList<string> algorithms, IssuerKeys keys, TimeProvider time)
{
    private static readonly TimeSpan NotBeforeLeeway = TimeSpan.FromMinutes(1);
    private static readonly JsonWebTokenHandler Handler = new();

    private readonly ClaimMapper _mapper = new(configuration);

    /// <summary>Only asymmetric ones: with HMAC, a public key would be enough to sign.</summary>
    public static IReadOnlyList<string> AllAlgorithms { get; } =
    ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];

    public string Issuer => configuration.Issuer.Url;

    public IssuerKeys Keys => keys;

    /// <exception cref="StatusException">Unauthorized, with the reason.</exception>
    public async Task<UserInfo> AuthenticateAsync(JsonWebToken token, CancellationToken cancel)
    {
        var known = await keys.GetAsync(token.Kid ?? "", cancel);
        if (known.Count == 0)
            throw StatusException.Unauthorized("oidc: authenticator not initialized");
        var now = time.GetUtcNow().UtcDateTime;
        var parameters = new TokenValidationParameters
        {
            ValidIssuer = Issuer,
            ValidAudiences = configuration.Issuer.Audiences,
            IgnoreTrailingSlashWhenValidatingAudience = false,
            IssuerSigningKeys = known,
            ValidAlgorithms = algorithms,
            LifetimeValidator = (notBefore, expires, _, _) => now < expires && !(now + NotBeforeLeeway < notBefore),
        };
        var result = await Handler.ValidateTokenAsync(token, parameters);
        if (!result.IsValid)
            throw StatusException.Unauthorized($"oidc: verify token: {Describe(result.Exception)}");
        using var claims = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));
        return _mapper.UserOf(claims.RootElement);
    }

    private string Describe(Exception failure) =>
        failure switch
        {
            SecurityTokenInvalidLifetimeException => "token is expired or not valid yet",
            SecurityTokenInvalidAudienceException => $"expected audience in [{string.Join(' ', configuration.Issuer.Audiences)}]",
            _ => "failed to verify signature",
        };
}
