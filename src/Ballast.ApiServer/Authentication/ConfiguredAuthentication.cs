using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication.Jwt;
using Ballast.ApiServer.Authentication.ServiceAccounts;
using Ballast.ApiServer.Configuration;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Waiting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Authentication;

/// <summary>The part of authentication that can change while the server runs: the JWT issuers, and the paths open to anybody.</summary>
internal sealed class ConfiguredAuthentication : ITokenAuthenticator
{
    private readonly AuthenticationOptions _options;
    private readonly ComponentContext _context;
    private readonly JwtAuthenticator? _ofFlags;
    private readonly ReloadingConfiguration<InForce>? _file;
    private readonly TokenBucket _complaints;

    /// <summary>It contacts no issuer: the server must start while they are down, since they may run in the cluster.</summary>
    /// <exception cref="UsageException">The configuration file is wrong.</exception>
    public ConfiguredAuthentication(AuthenticationOptions options, ComponentContext context)
    {
        _options = options;
        _context = context;
        _complaints = new(perSecond: 1, burst: 10, context.Time);
        if (options.External.Oidc is { } oidc)
            _ofFlags = new(oidc, options.External.OidcSigningAlgorithms, new(oidc.Issuer, context), context.Time);
        if (options.External.ConfigFile is { Length: > 0 } path)
            _file = new(new("authentication-config", path), "authentication", Read, context) { Probe = ProbeAsync };
    }

    private IReadOnlyList<JwtAuthenticator> Issuers => _ofFlags is null ? _file?.Current.Issuers ?? [] : [_ofFlags];

    public bool AllowsAnonymous(HttpRequest request) =>
        _file?.Current.Anonymous?.Allows(request.Path.Value) ?? (_options.Anonymous && AuthenticatorChain.IsOpenByDefault(request));

    public async ValueTask<TokenIdentity?> AuthenticateAsync(string token, IReadOnlyList<string> audiences, CancellationToken cancel)
    {
        if (Issuers is not { Count: > 0 } issuers || ServiceAccountTokenAuthenticator.TryRead(token) is not { } jwt)
            return null;
        // Such a token is for this server. A TokenReview on behalf of another audience must not accept it.
        string[] ours = [.. audiences.Intersect(_options.ServiceAccounts.ApiAudiences)];
        if (ours.Length == 0 || issuers.FirstOrDefault(each => each.Issuer == jwt.Issuer) is not { } issuer)
            return null;
        try
        {
            return new(await issuer.AuthenticateAsync(jwt, cancel), ours);
        }
        catch (StatusException refusal)
        {
            // The client only sees "Unauthorized", so whoever sets up an issuer depends on this line.
            if (_complaints.TryTake())
                _context
                    .Logs.CreateLogger("Authentication")
                    .LogWarning("Rejected a token from {Issuer}: {Why}", issuer.Issuer, refusal.Message);
            throw;
        }
    }

    public Task RunAsync(CancellationToken stop) => _file?.RunAsync(stop) ?? Task.CompletedTask;

    private InForce Read(ConfigurationField document)
    {
        var read = AuthenticationConfiguration.Read(document, _options);
        return new(
            [.. read.Jwt.Select(jwt => new JwtAuthenticator(jwt, JwtAuthenticator.AllAlgorithms, KeysOf(jwt.Issuer), _context.Time))],
            read.Anonymous
        );

        IssuerKeys KeysOf(JwtIssuer issuer) => Issuers.FirstOrDefault(known => known.Keys.AreOf(issuer))?.Keys ?? new(issuer, _context);
    }

    /// <summary>A typo in a URL must not lock everybody out. An issuer that has not changed may be down.</summary>
    private async Task ProbeAsync(InForce next, CancellationToken stop)
    {
        foreach (var keys in next.Issuers.Select(issuer => issuer.Keys).Except(Issuers.Select(issuer => issuer.Keys)))
        {
            await keys.GetAsync("", stop);
            if (keys.Problem is { } problem)
                throw new IOException(problem);
        }
    }

    private sealed record InForce(IReadOnlyList<JwtAuthenticator> Issuers, AnonymousConfiguration? Anonymous);
}
