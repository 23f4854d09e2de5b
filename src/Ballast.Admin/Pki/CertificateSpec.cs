using System.Net;

namespace Ballast.Admin.Pki;

/// <summary>A certificate to be made.</summary>
/// <param name="CommonName">The user, for a client.</param>
public sealed record CertificateSpec(string CommonName)
{
    /// <summary>The groups, for a client.</summary>
    public IReadOnlyList<string> Organizations { get; init; } = [];

    public IReadOnlyList<string> DnsNames { get; init; } = [];

    public IReadOnlyList<IPAddress> Addresses { get; init; } = [];

    /// <summary>The one among <see cref="Addresses"/> that a server cannot do without: where the other components reach it.</summary>
    public IPAddress? ServedAt { get; init; }

    /// <summary>Null for the usual year.</summary>
    public TimeSpan? Lifetime { get; init; }

    public bool Server { get; init; }

    public bool Client { get; init; }
}
