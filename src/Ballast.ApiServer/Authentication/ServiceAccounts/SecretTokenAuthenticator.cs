using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Ballast.ApiServer.Authentication.ServiceAccounts;

/// <summary>
/// Tokens that Secrets of type <c>kubernetes.io/service-account-token</c> hold. They never expire: each is good as long as its Secret holds
/// it. The last day of use is noted there.
/// </summary>
internal sealed class SecretTokenAuthenticator(ServiceAccountOptions options, IResourceCatalog catalog, TimeProvider time, ILogger log)
    : ITokenAuthenticator
{
    private const string Issuer = "kubernetes/serviceaccount";
    private const string LastUsed = "kubernetes.io/legacy-token-last-used";
    private const string InvalidSince = "kubernetes.io/legacy-token-invalid-since";
    private static readonly JsonWebTokenHandler Handler = new() { MapInboundClaims = false };
    private static readonly GroupResource Secrets = new("", "secrets");
    private static readonly GroupResource Accounts = new("", "serviceaccounts");

    public static string DateOf(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    internal OldKeyUses? OldKeyUses { get; init; }

    public async ValueTask<TokenIdentity?> AuthenticateAsync(string token, IReadOnlyList<string> audiences, CancellationToken cancel)
    {
        if (ServiceAccountTokenAuthenticator.TryRead(token) is not { Issuer: Issuer } jwt)
            return null;
        if (!(await Handler.ValidateTokenAsync(token, Parameters)).IsValid)
            throw StatusException.Unauthorized("invalid bearer token");
        var meant = options.ApiAudiences.Intersect(audiences).ToList();
        if (meant.Count == 0)
            throw StatusException.Unauthorized(
                $"token audiences [{string.Join(' ', options.ApiAudiences)}] is invalid for the target audiences "
                    + $"[{string.Join(' ', audiences)}]"
            );
        var account = new BoundObject(Claim(jwt, "service-account.name"), Claim(jwt, "service-account.uid"));
        var identity = new ServiceAccountIdentity(Claim(jwt, "namespace"), account);
        if (jwt.Subject != identity.Subject)
            throw StatusException.Unauthorized("sub claim is invalid");
        if (options.LooksUpSecrets)
            await CheckAsync(identity, Claim(jwt, "secret.name"), token, cancel);
        OldKeyUses?.Note(jwt.Kid, identity);
        return new TokenIdentity(identity.ToUser(""), meant);
    }

    private TokenValidationParameters Parameters =>
        new()
        {
            ValidIssuer = Issuer,
            ValidateAudience = false,
            ValidateLifetime = false,
            IssuerSigningKeys = options.Keys,
            ValidAlgorithms = TokenKeys.Algorithms,
        };

    private static string Claim(JsonWebToken jwt, string name) =>
        jwt.TryGetPayloadValue<string>($"kubernetes.io/serviceaccount/{name}", out var value) && value.Length > 0
            ? value
            : throw StatusException.Unauthorized($"{name} claim is missing");

    private async Task CheckAsync(ServiceAccountIdentity identity, string secretName, string token, CancellationToken cancel)
    {
        var ns = identity.Namespace;
        var expected = identity.Account;
        var secret = await FindAsync(Secrets, ns, secretName, s => Holds(s, token), cancel);
        if (secret is null)
            throw StatusException.Unauthorized("Token has been invalidated");
        if (!Holds(secret, token))
            throw StatusException.Unauthorized("Token does not match server's copy");
        var account = await FindAsync(Accounts, ns, expected.Name, a => a.Uid == expected.Uid, cancel);
        if (account is null)
            throw StatusException.Unauthorized($"ServiceAccount {ns}/{expected.Name} has been deleted");
        if (account.Uid != expected.Uid)
            throw StatusException.Unauthorized($"ServiceAccount UID ({account.Uid}) does not match claim ({expected.Uid})");
        await NoteUseAsync(secret, cancel);
        if (secret.Labels?.StringAt(InvalidSince) is { Length: > 0 })
            throw StatusException.Unauthorized(
                $"the token in secret {ns}/{secretName} for service account {ns}/{expected.Name} has been marked invalid. Use tokens from the "
                    + $"TokenRequest API or manually created secret-based tokens, or remove the '{InvalidSince}' label from the secret to "
                    + "temporarily allow use of this token"
            );
    }

    /// <summary>The cached object if it is as expected, otherwise a fresh read from etcd. Null if it is deleted or terminating.</summary>
    private async Task<JsonObject?> FindAsync(
        GroupResource resource,
        string ns,
        string name,
        Func<JsonObject, bool> isExpected,
        CancellationToken cancel
    )
    {
        var objects = Store(resource).Objects;
        var key = $"{ns}/{name}";
        var found = (await objects.GetAsync(key, ReadConsistency.Any, cancel))?.ToDocument();
        if (found is null || !isExpected(found))
            found = (await objects.GetAsync(key, ReadConsistency.Linearizable, cancel))?.ToDocument();
        return found?.IsBeingDeleted == true ? null : found;
    }

    private static bool Holds(JsonObject secret, string token)
    {
        var held = Encoding.ASCII.GetBytes((secret["data"] as JsonObject)?.StringAt("token") ?? "");
        return CryptographicOperations.FixedTimeEquals(
            held,
            Encoding.ASCII.GetBytes(Convert.ToBase64String(Encoding.UTF8.GetBytes(token)))
        );
    }

    private async Task NoteUseAsync(JsonObject secret, CancellationToken cancel)
    {
        var today = DateOf(time.GetUtcNow());
        var noted = secret.Labels?.StringAt(LastUsed);
        // Another server's clock may be ahead by some minutes.
        if (noted == today || noted == DateOf(time.GetUtcNow().AddDays(1)))
            return;
        try
        {
            await Store(Secrets)
                .UpdateAsync(
                    new ResourceRequest(UserInfo.ApiServer, secret.Namespace, secret.Name)
                    {
                        FieldManager = "kube-apiserver",
                        ApiVersion = "v1",
                    },
                    current =>
                    {
                        if (current?.Uid != secret.Uid)
                            throw StatusException.NotFound(Secrets, secret.Name);
                        current.Metadata.ObjectAt("labels")[LastUsed] = today;
                        return current;
                    },
                    cancel
                );
        }
        catch (Exception failure) when (failure is StatusException or StorageException)
        {
            // The token stays valid even if etcd has no quorum.
            log.LogWarning(
                "Failed to record use of the token in secret {Namespace}/{Name}: {Error}",
                secret.Namespace,
                secret.Name,
                failure.Message
            );
        }
    }

    private IResourceStore Store(GroupResource resource) =>
        catalog.Find(resource) ?? throw StatusException.Unauthorized($"{resource} are not served");
}
