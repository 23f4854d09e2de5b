using System.Buffers.Text;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Authentication;

/// <summary>An identity authenticated by a token.</summary>
/// <param name="User">Who.</param>
/// <param name="Audiences">The requested audiences that the token is valid for.</param>
public sealed record TokenIdentity(UserInfo User, IReadOnlyList<string> Audiences);

/// <summary>One kind of token.</summary>
public interface ITokenAuthenticator
{
    /// <summary>Null if the token is not of this kind.</summary>
    /// <param name="token">The raw token.</param>
    /// <param name="audiences">The token must be meant for one of these; kinds without audiences ignore it.</param>
    /// <exception cref="StatusException">
    /// Unauthorized: it is of this kind, and not valid. The message says why; clients only see it in a TokenReview.
    /// </exception>
    ValueTask<TokenIdentity?> AuthenticateAsync(string token, IReadOnlyList<string> audiences, CancellationToken cancel);
}

/// <summary><c>Authorization: Bearer TOKEN</c>: each kind of token is asked in turn.</summary>
public sealed class BearerTokenAuthenticator(ITokenAuthenticator tokens, IReadOnlyList<string> apiAudiences) : IAuthenticator
{
    private const string Scheme = "Bearer ";

    public async ValueTask<UserInfo?> AuthenticateAsync(HttpContext context, CancellationToken cancel)
    {
        var header = context.Request.Headers.Authorization.ToString();
        if (context.Request.Headers.SecWebSocketProtocol.Count > 0 && TakeWebSocketToken(context.Request.Headers) is { } token)
            header = Scheme + token;
        if (!header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) || header.AsSpan(Scheme.Length).Trim().Length == 0)
            return null;
        try
        {
            var identity = await tokens.AuthenticateAsync(header[Scheme.Length..].Trim(), apiAudiences, cancel);
            return identity?.User ?? throw StatusException.Unauthorized();
        }
        catch (StatusException refused) when (refused.Code == StatusCodes.Status401Unauthorized && refused.Message != "Unauthorized")
        {
            // Do not reveal why a token is invalid.
            throw StatusException.Unauthorized();
        }
    }

    /// <summary>Browsers cannot set headers on a WebSocket, so they offer the token as a protocol. It must not reach a backend.</summary>
    private static string? TakeWebSocketToken(IHeaderDictionary headers)
    {
        const string Prefix = "base64url.bearer.authorization.k8s.io.";
        var isToken = headers
            .GetCommaSeparatedValues("Sec-WebSocket-Protocol")
            .ToLookup(p => p.StartsWith(Prefix, StringComparison.Ordinal));
        if (isToken[true].FirstOrDefault()?[Prefix.Length..] is not { } encoded)
            return null;
        headers.SecWebSocketProtocol = string.Join(", ", isToken[false]);
        return Base64Url.IsValid(encoded)
            ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encoded))
            : throw StatusException.Unauthorized();
    }
}

/// <summary>Several kinds of token; the first that accepts it decides. A webhook's token may look like a broken one of ours.</summary>
public sealed class TokenAuthenticatorChain(IReadOnlyList<ITokenAuthenticator> kinds) : ITokenAuthenticator
{
    public async ValueTask<TokenIdentity?> AuthenticateAsync(string token, IReadOnlyList<string> audiences, CancellationToken cancel)
    {
        StatusException? refusal = null;
        foreach (var kind in kinds)
        {
            try
            {
                if (await kind.AuthenticateAsync(token, audiences, cancel) is { } identity)
                    return identity;
            }
            catch (StatusException refused) when (refused.Code == StatusCodes.Status401Unauthorized)
            {
                refusal ??= refused;
            }
        }
        return refusal is null ? null : throw refusal;
    }
}
