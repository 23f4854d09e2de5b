using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Serving;

namespace Ballast.Kubelet.Certificates;

/// <summary>
/// Long before a certificate expires, at a moment between 70 % and 90 % of its lifetime that differs for every node, the kubelet asks for
/// the next one with a CertificateSigningRequest. The key is new and never leaves the node. Failures are retried with backoff.
/// </summary>
/// <param name="kind"><c>client</c> or <c>server</c>.</param>
internal abstract class CertificateRotation(string kind, ApiClient api, TimeProvider time, Random random, ILogger logger)
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LastRetry = TimeSpan.FromMinutes(10);

    private (string Thumbprint, DateTimeOffset Deadline) _next;

    /// <summary>How often the certificate is checked between its deadlines.</summary>
    protected abstract TimeSpan LookEvery { get; }

    public async Task RunAsync(CancellationToken cancel)
    {
        var retry = FirstRetry;
        while (true)
        {
            var wait = LookEvery;
            try
            {
                using var current = Current();
                if (current is null && !IsNeeded)
                    return;
                var left = current is null ? TimeSpan.Zero : Deadline(current) - time.GetUtcNow();
                if (left <= TimeSpan.Zero)
                {
                    await RotateAsync(current, cancel);
                    // The new one may be due within minutes. Not at once, or a wrong clock would flood the signer.
                    wait = FirstRetry;
                }
                else if (left < wait)
                    wait = left + TimeSpan.FromMilliseconds(1); // Timers round down.
                retry = FirstRetry;
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                if (kind == "client")
                    KubeletMetrics.RenewalErrors.Inc();
                logger.LogError("The {Kind} certificate cannot be rotated, will retry: {Error}", kind, e.ApiMessage);
                (wait, retry) = (retry, new Backoff(FirstRetry, LastRetry).Next(retry));
            }
            await Task.Delay(wait, time, cancel);
        }
    }

    /// <summary>Whether to ask for a first one if there is none.</summary>
    protected abstract bool IsNeeded { get; }

    /// <summary>Null if there is none that will do. The caller disposes of it.</summary>
    protected abstract X509Certificate2? Current();

    protected abstract CertificateRequest Request(X509Certificate2? current, ECDsa key);

    protected abstract void Save(string certificatePem, string keyPem);

    /// <summary>One for each certificate.</summary>
    private DateTimeOffset Deadline(X509Certificate2 certificate)
    {
        if (_next.Thumbprint != certificate.Thumbprint)
        {
            DateTimeOffset from = certificate.NotBefore,
                until = certificate.NotAfter;
            _next = (certificate.Thumbprint, from + (until - from) * (0.7 + 0.2 * random.NextDouble()));
            logger.LogInformation(
                "Rotation deadline is {Deadline:u} for the {Kind} certificate that expires {NotAfter:u}",
                _next.Deadline,
                kind,
                until
            );
        }
        return _next.Deadline;
    }

    private async Task RotateAsync(X509Certificate2? current, CancellationToken cancel)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Save(
            await new SigningRequests(api, time, logger).IssueAsync(Request(current, key), kind, cancel),
            key.ExportECPrivateKeyPem() + "\n"
        );
        logger.LogInformation("The {Kind} certificate has been rotated", kind);
    }
}
