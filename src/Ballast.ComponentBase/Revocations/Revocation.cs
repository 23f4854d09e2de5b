using System.Security.Cryptography;
using System.Text;

namespace Ballast.ComponentBase.Revocations;

/// <summary>Revokes one certificate, or a user's older ones. It is never changed or taken back.</summary>
/// <param name="Id">The certificate's <see cref="ClientCertificate.Id"/>, unless there is a <see cref="ValidBefore"/>.</param>
public sealed record Revocation(string Id, string User, DateTimeOffset Time)
{
    /// <summary>Signers backdate by five minutes, and the clock of the one that issues the replacement may be as far behind.</summary>
    public static readonly TimeSpan Backdating = TimeSpan.FromMinutes(10);

    /// <summary>It revokes every certificate of the user whose <c>notBefore</c> is earlier, also those that nobody has recorded.</summary>
    public DateTimeOffset? ValidBefore { get; init; }

    public static Revocation Of(ClientCertificate certificate, DateTimeOffset now) => new(certificate.Id, certificate.User, now);

    /// <summary>The user's newest certificates need a revocation each.</summary>
    public static Revocation OfOlder(string user, DateTimeOffset now) =>
        new(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{now.UtcTicks} {user}")), 0, 16), user, now)
        {
            ValidBefore = now - Backdating,
        };
}
