namespace Ballast.Admin.Pki;

/// <summary>The time for which a certificate is to be valid. Its CA cuts off what is beyond its own.</summary>
public sealed record Validity(DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    /// <summary>For hosts whose clock is a little behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromMinutes(5);

    /// <param name="lifetime">Null for a year.</param>
    public static Validity From(DateTimeOffset now, TimeSpan? lifetime = null) =>
        new(now - Backdating, now + (lifetime ?? TimeSpan.FromDays(CertificateAuthority.CertificateDays)));
}
