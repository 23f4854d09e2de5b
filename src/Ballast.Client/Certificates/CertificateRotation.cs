using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Certificates;

/// <summary>
/// Long before a certificate expires, at a moment between 70 % and 90 % of its lifetime that differs for every host, its owner asks for
/// the next one with a CertificateSigningRequest. The key is new and never leaves the host. Failures are retried with backoff.
/// </summary>
/// <remarks>One that is not valid yet is due at once, and its predecessor is used meanwhile: see <see cref="LastRotation"/>.</remarks>
public abstract class CertificateRotation(Signer signer, ApiClient api, TimeProvider time, Random random, ILogger logger)
{
    /// <summary>Somebody else may replace it, or the clock may jump. A rotation of the CAs waits this long for files to be read.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LastRetry = TimeSpan.FromMinutes(10);

    private (string Thumbprint, DateTimeOffset Deadline) _next;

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
                using var last = current is null ? null : FindLastRotation(current);
                var left = current is null ? TimeSpan.Zero : TimeLeft(current, last);
                if (last?.Instead(current!, time.GetUtcNow()) is { } other)
                    ChangeTo(other);
                else if (left <= TimeSpan.Zero)
                    await RotateAsync(current, cancel);
                else if (left < wait)
                    wait = left + TimeSpan.FromMilliseconds(1); // Timers round down.
                retry = FirstRetry;
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                OnFailure();
                logger.LogError("The {Kind} certificate cannot be rotated, will retry: {Error}", signer.Kind, e.ApiMessage);
                (wait, retry) = (retry, new Backoff(FirstRetry, LastRetry).Next(retry));
            }
            await Task.Delay(wait, time, cancel);
        }
    }

    /// <summary>Whether to ask for a first one if there is none.</summary>
    protected abstract bool IsNeeded { get; }

    /// <summary>Where the <see cref="LastRotation"/> is kept.</summary>
    protected abstract string LastRotationFile { get; }

    /// <summary>With its key. Null if there is none that will do. The caller disposes of it.</summary>
    protected abstract X509Certificate2? Current();

    protected virtual CertificateRequest Request(X509Certificate2? current, ECDsa key) =>
        new(current!.SubjectName, key, HashAlgorithmName.SHA256);

    protected virtual void OnFailure() { }

    protected abstract void Save(string certificatePem, string keyPem);

    private LastRotation? FindLastRotation(X509Certificate2 current)
    {
        try
        {
            return LastRotation.Find(LastRotationFile, current);
        }
        catch (CryptographicException damaged)
        {
            logger.LogWarning("Deleting {File}, which is damaged: {Error}", LastRotationFile, damaged.Message);
            File.Delete(LastRotationFile);
            return null;
        }
    }

    private TimeSpan TimeLeft(X509Certificate2 current, LastRotation? last)
    {
        var now = time.GetUtcNow();
        if (now < current.NotBefore)
            return TimeSpan.Zero;
        // If it is our clock that is behind, each further one would start later still.
        if (last is not null && now < last.SuccessorStart && last.SuccessorStart < now + (current.NotAfter - now) / 2)
            return last.SuccessorStart - now;
        return Deadline(current) - now;
    }

    private void ChangeTo(CertificatePair other)
    {
        Save(other.CertificatePem, other.KeyPem);
        logger.LogWarning("Changed to the other {Kind} certificate of the last rotation, which fits this host's clock", signer.Kind);
    }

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
                signer.Kind,
                until
            );
        }
        return _next.Deadline;
    }

    private async Task RotateAsync(X509Certificate2? current, CancellationToken cancel)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var issued = await new SigningRequests(api, time, logger).IssueAsync(Request(current, key), signer, cancel);
        var next = new CertificatePair(issued.TrimEnd() + "\n", key.ExportECPrivateKeyPem() + "\n");
        if (current is null)
        {
            Save(next.CertificatePem, next.KeyPem);
        }
        else
        {
            using var rotation = new LastRotation(CertificatePair.Of(current), next);
            rotation.Save(LastRotationFile);
            if (rotation.Instead(current, time.GetUtcNow()) is not null)
                Save(next.CertificatePem, next.KeyPem);
            if (time.GetUtcNow() < rotation.SuccessorStart)
                throw new InvalidOperationException(
                    $"the new one is not valid before {rotation.SuccessorStart:u}: this host's clock or the signer's is wrong"
                );
        }
        logger.LogInformation("The {Kind} certificate has been rotated", signer.Kind);
    }
}
