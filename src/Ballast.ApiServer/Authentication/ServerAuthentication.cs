using Ballast.ApiServer.Authentication.Reviews;
using Ballast.ApiServer.Authentication.ServiceAccounts;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Authentication;

/// <summary>The values of the authentication flags. A null method is disabled.</summary>
public sealed record AuthenticationOptions
{
    /// <summary><c>--client-ca-file</c>.</summary>
    public string? ClientCaFile { get; init; }

    /// <summary><c>--requestheader-client-ca-file</c>.</summary>
    public string? RequestHeaderCaFile { get; init; }

    public RequestHeaderOptions RequestHeader { get; init; } = new([], ["X-Remote-User"]);

    public required ServiceAccountOptions ServiceAccounts { get; init; }

    /// <summary><c>--enable-bootstrap-token-auth</c>.</summary>
    public bool BootstrapTokens { get; init; }

    /// <summary><c>--token-auth-file</c>.</summary>
    public string TokenAuthFile { get; init; } = "";

    /// <summary><c>--anonymous-auth</c>.</summary>
    public bool Anonymous { get; init; } = true;

    public ExternalAuthenticationOptions External { get; init; } = new();
}

/// <summary>A server's authenticators, in the order they are tried.</summary>
public sealed class ServerAuthentication
{
    private readonly AuthenticationOptions _options;
    private readonly ConfiguredAuthentication _configured;
    private readonly TokenCache _tokens;
    private readonly IResourceCatalog _catalog;
    private readonly TimeProvider _time;

    /// <param name="options">From the flags.</param>
    /// <param name="catalog">Read at request time; may still be empty now.</param>
    /// <param name="time">For expiry.</param>
    /// <param name="logs">For certificates that are refused.</param>
    public ServerAuthentication(AuthenticationOptions options, IResourceCatalog catalog, TimeProvider time, ILoggerFactory logs)
    {
        var log = logs.CreateLogger("Authentication");
        _options = options;
        _catalog = catalog;
        _time = time;
        OldKeyUses = new(options.ServiceAccounts.Signing.Kid, time);
        Certificates = options.ClientCaFile is { } clients ? new(new CertificateAuthorities(clients, time, log), time, log) : null;
        List<ITokenAuthenticator> kinds =
        [
            new ServiceAccountTokenAuthenticator(options.ServiceAccounts, catalog, time)
            {
                OldKeyUses = OldKeyUses,
                Revocations = Certificates?.Authorities.Revocations,
            },
            new SecretTokenAuthenticator(options.ServiceAccounts, catalog, time, log) { OldKeyUses = OldKeyUses },
        ];
        if (options.TokenAuthFile.Length > 0)
            kinds.Insert(0, new StaticTokenAuthenticator(options.TokenAuthFile));
        if (options.BootstrapTokens)
            kinds.Add(new BootstrapTokenAuthenticator(catalog, time));
        _configured = new(options, new(logs, time));
        kinds.Add(_configured);
        if (options.External.WebhookConfigFile.Length > 0)
            kinds.Add(new WebhookTokenAuthenticator(options.External, options.ServiceAccounts.ApiAudiences, new(logs, time)));
        _tokens = new TokenCache(new TokenAuthenticatorChain(kinds), time);

        var proxies = options.RequestHeaderCaFile is { } file ? new CertificateAuthorities(file, time, log) : null;
        Authorities = [.. new[] { Certificates?.Authorities, proxies }.OfType<CertificateAuthorities>()];
        if (
            options.RequestHeader is { AllowedNames: [], UsernameHeaders: not [] }
            && Authorities is [var one, var other]
            && one.Certificates.Any(ca => other.Certificates.Any(proxy => proxy.Thumbprint == ca.Thumbprint))
        )
            throw new UsageException(
                "--requestheader-client-ca-file and --client-ca-file share a CA, so any client could act as any user: "
                    + "name the proxies with --requestheader-allowed-names"
            );
        List<IAuthenticator> ways = [];
        if (proxies is not null)
            ways.Add(new RequestHeaderAuthenticator(options.RequestHeader, proxies));
        if (Certificates is not null)
            ways.Add(Certificates);
        ways.Add(new BearerTokenAuthenticator(_tokens, options.ServiceAccounts.ApiAudiences));
        Authenticator = new AuthenticatorChain(ways) { IsOpen = _configured.AllowsAnonymous };
    }

    /// <summary>Of clients and of proxies.</summary>
    internal IReadOnlyList<CertificateAuthorities> Authorities { get; }

    internal OldKeyUses OldKeyUses { get; }

    internal ServiceAccountOptions ServiceAccounts => _options.ServiceAccounts;

    /// <summary>Follows the configuration file, if there is one.</summary>
    public Task RunAsync(CancellationToken stop) => _configured.RunAsync(stop);

    /// <summary>Null without <c>--client-ca-file</c>.</summary>
    public ClientCertificateAuthenticator? Certificates { get; }

    /// <summary>Never returns null: an unknown client is anonymous where that is allowed, and refused elsewhere.</summary>
    public IAuthenticator Authenticator { get; }

    /// <summary>The handlers for the resources of authentication.k8s.io and the tokens of service accounts, by resource.</summary>
    public IReadOnlyDictionary<string, ISubresourceHandler> Handlers =>
        new Dictionary<string, ISubresourceHandler>
        {
            ["tokenreviews.authentication.k8s.io"] = new TokenReview(_tokens, _options.ServiceAccounts.ApiAudiences),
            ["selfsubjectreviews.authentication.k8s.io"] = new SelfSubjectReview(),
            ["serviceaccounts/token"] = new TokenRequestSubresource(
                _options.ServiceAccounts,
                new TokenIssuer(_options.ServiceAccounts, _time),
                _catalog,
                _time
            ),
        };
}
