using System.Globalization;
using System.Net;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.WireGuard;

/// <param name="PublicKey">In base64.</param>
/// <param name="Endpoint">WireGuard changes it to where the last packet with this key came from.</param>
/// <param name="AllowedIPs">What is sent to it, and what it may send from.</param>
internal sealed record WireGuardPeer(string PublicKey, IPEndPoint? Endpoint, IReadOnlySet<IPNetwork> AllowedIPs)
{
    /// <summary>Keeps firewalls open, and starts a handshake as soon as the peer is added.</summary>
    private const string KeepaliveSeconds = "25";

    /// <summary>WireGuard's own limit for the age of a session.</summary>
    private static readonly TimeSpan RejectAfter = TimeSpan.FromMinutes(3);

    /// <summary>Whether its last handshake is still valid.</summary>
    public bool HasSession { get; init; }

    /// <summary>For <c>wg set</c>.</summary>
    public string[] Arguments =>
        [
            "peer",
            PublicKey,
            "endpoint",
            $"{Endpoint}",
            "persistent-keepalive",
            KeepaliveSeconds,
            "allowed-ips",
            string.Join(',', AllowedIPs),
        ];

    /// <param name="fields">A line of <c>wg show DEVICE dump</c>.</param>
    public static WireGuardPeer Parse(string[] fields, DateTimeOffset now) =>
        new(
            fields[0],
            IPEndPoint.TryParse(fields[2], out var endpoint) ? endpoint : null,
            Parsed.Networks(fields[3].Split(',')).ToHashSet()
        )
        {
            HasSession = now.ToUnixTimeSeconds() - long.Parse(fields[4], CultureInfo.InvariantCulture) < RejectAfter.TotalSeconds,
        };
}
