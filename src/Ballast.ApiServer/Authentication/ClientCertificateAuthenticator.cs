using System.Security.Cryptography.X509Certificates;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ApiServer.Authentication;

/// <summary>
/// Client certificates signed by <c>--client-ca-file</c>. The TLS layer lets any certificate in; here it is verified, once per connection
/// and CA file, so that all requests of a connection share one <see cref="UserInfo"/>.
/// </summary>
public sealed class ClientCertificateAuthenticator(CertificateAuthorities authorities, TimeProvider time, ILogger log) : IAuthenticator
{
    private const int Day = 86400;

    private static readonly Histogram Expiration = Metrics.CreateHistogram(
        "apiserver_client_certificate_expiration_seconds",
        "Remaining lifetime of the certificates that requests are authenticated with.",
        new HistogramConfiguration
        {
            Buckets = [0, 1800, 3600, 7200, 21600, 43200, Day, 2 * Day, 4 * Day, 7 * Day, 30 * Day, 90 * Day, 180 * Day, 360 * Day],
        }
    );

    /// <summary>Once for each connection with a valid certificate.</summary>
    public event Action<ClientCertificate>? Used;

    public CertificateAuthorities Authorities => authorities;

    public ValueTask<UserInfo?> AuthenticateAsync(HttpContext context, CancellationToken cancel)
    {
        if (context.Connection.ClientCertificate is not { } certificate)
            return new((UserInfo?)null);
        var verdict = VerdictOf(context, certificate);
        var remaining = verdict.NotAfter - time.GetUtcNow();
        if (verdict.Refusal is not null || remaining < TimeSpan.Zero)
            throw StatusException.Unauthorized();
        if (
            verdict.User?.Certificate is { } known
            && !OutlivesRevocation(known, context.Request)
            && authorities.Revocations.Refuses(known, context)
        )
        {
            log.LogInformation(
                "Refused the revoked certificate {Serial} of {User}, from {Address}",
                known.Serial,
                known.User,
                context.Connection.RemoteIpAddress
            );
            throw StatusException.Unauthorized();
        }
        Expiration.Observe(remaining.TotalSeconds);
        return new(verdict.User);
    }

    /// <summary>Else the kubelet of a revoked node would never hear of the administrator who was revoked with it, and admit them.</summary>
    internal static bool OutlivesRevocation(ClientCertificate certificate, HttpRequest request) =>
        request is { Method: "GET", Path.Value: RevocationApi.Revocations }
        && certificate.User.StartsWith("system:node:", StringComparison.Ordinal);

    private Verdict VerdictOf(HttpContext context, X509Certificate2 certificate)
    {
        // The streams of an HTTP/2 connection run concurrently, and share this plain dictionary.
        var items = context.Features.Get<IConnectionItemsFeature>()?.Items ?? new Dictionary<object, object?>();
        var generation = authorities.Generation;
        lock (items)
        {
            if (items.TryGetValue(this, out var found) && found is Verdict known && ReferenceEquals(known.Generation, generation))
                return known;
            // Under the lock, because a client that reconnects opens all its watches at once.
            var verdict = Verify(certificate, generation);
            if (verdict.Refusal is { } refusal)
                log.LogInformation("Unable to authenticate the client certificate {Subject}: {Reason}", certificate.Subject, refusal);
            items[this] = verdict;
            return verdict;
        }
    }

    private Verdict Verify(X509Certificate2 certificate, object generation)
    {
        var notAfter = new DateTimeOffset(certificate.NotAfter);
        if (authorities.Verify(certificate) is { } refusal)
            return new(generation, null, refusal, notAfter);
        var identity = CertificateIdentity.Of(certificate);
        if (identity.CommonName.Length == 0)
            return new(generation, null, null, notAfter);
        var groups = identity.CommonName == UserInfo.KubeletClient ? [] : identity.Organizations;
        var user = UserInfo.Authenticated(identity.CommonName, groups) with
        {
            Uid = identity.Uid,
            Certificate = ClientCertificate.Of(certificate, authorities.Certificates),
            Extra = new Dictionary<string, IReadOnlyList<string>>
            {
                ["authentication.kubernetes.io/credential-id"] =
                [
                    "X509SHA256=" + certificate.GetCertHashString(System.Security.Cryptography.HashAlgorithmName.SHA256).ToLowerInvariant(),
                ],
            },
        };
        Used?.Invoke(user.Certificate);
        return new(generation, user, null, notAfter);
    }

    private sealed record Verdict(object Generation, UserInfo? User, string? Refusal, DateTimeOffset NotAfter);
}
