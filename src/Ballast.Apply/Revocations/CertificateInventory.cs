using Ballast.Admin.Certificates;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Apply.Revocations;

/// <summary>A row of <c>certs list</c>.</summary>
/// <param name="Status"><c>valid</c>, <c>revoked</c>, <c>expired</c> or <c>old CA</c>.</param>
public sealed record ListedCertificate(
    string User,
    IReadOnlyList<string> Groups,
    string Serial,
    DateTimeOffset NotBefore,
    DateTimeOffset NotAfter,
    string Status,
    string? RequestedBy,
    IReadOnlyList<string> HeldBy
);

/// <summary>What is known of a cluster's client certificates.</summary>
/// <param name="Now">By the slowest clock at hand: one that is ahead would revoke a user's future certificates.</param>
/// <param name="CaPem">The CAs that it trusts.</param>
public sealed record CertificateInventory(DateTimeOffset Now, string CaPem)
{
    public const string Valid = "valid";

    /// <summary>What the API servers have recorded; null if none answers.</summary>
    public IReadOnlyList<ClientCertificate>? Recorded { get; init; }

    /// <summary>By all hosts but the workers.</summary>
    public IReadOnlyList<HeldCertificate> Held { get; init; } = [];

    /// <summary>What hosts held until an interrupted revocation replaced it.</summary>
    public IReadOnlyList<ClientCertificate> Replaced { get; init; } = [];

    public IReadOnlyList<Revocation> Revocations { get; init; } = [];

    public IReadOnlyList<string> Nodes { get; init; } = [];

    public IReadOnlyList<string> ControlPlanes { get; init; } = [];

    /// <summary>The hosts whose files are missing from <see cref="Held"/>.</summary>
    public IReadOnlyList<string> Unreached { get; init; } = [];

    /// <summary>Why a host or the API could not be asked.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    internal IReadOnlyList<ClientCertificate> Known =>
        [.. (Recorded ?? []).UnionBy(Held.Select(held => held.Certificate).Concat(Replaced), one => one.Id)];

    public IReadOnlyList<ListedCertificate> List() => List(Known);

    internal IReadOnlyList<ListedCertificate> List(IEnumerable<ClientCertificate> certificates)
    {
        var revoked = RevocationSet.Empty.With(Revocations);
        var held = Held.ToLookup(one => one.Certificate.Id, one => $"{one}");
        System.Security.Cryptography.X509Certificates.X509Certificate2Collection authorities = [];
        authorities.ImportFromPem(CaPem);
        var trusted = ClientCertificate.KeysOf(authorities).ToList();
        return
        [
            .. certificates
                .OrderBy(c => c.User, StringComparer.Ordinal)
                .ThenBy(c => c.NotBefore)
                .Select(c => new ListedCertificate(
                    c.User,
                    c.Groups,
                    c.Serial,
                    c.NotBefore,
                    c.NotAfter,
                    StatusOf(c),
                    c.RequestedBy,
                    [.. held[c.Id]]
                )),
        ];

        string StatusOf(ClientCertificate certificate) =>
            revoked.Covers(certificate) ? "revoked"
            : certificate.NotAfter < Now ? "expired"
            : certificate.Authority is { } key && !trusted.Contains(key) ? "old CA"
            : Valid;
    }
}
