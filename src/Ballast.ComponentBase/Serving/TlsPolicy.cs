using System.Net.Security;
using System.Security.Authentication;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;

namespace Ballast.ComponentBase.Serving;

/// <summary>What <c>--tls-min-version</c> and <c>--tls-cipher-suites</c> allow. Versions before 1.2 are never served.</summary>
public sealed class TlsPolicy
{
    public const string VersionHelp = "VersionTLS12 or VersionTLS13. Older versions are never served.";
    public const string CipherSuitesHelp = "The cipher suites of TLS 1.2, by their IANA names.";
    public const string VersionRule = "must be VersionTLS12 or VersionTLS13";

    private static readonly TlsCipherSuite[] Tls13Suites =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
    ];

    public static TlsPolicy Default { get; } = new();

    public string MinVersion { get; init; } = "";

    /// <summary>Empty for the machine's default. As in Go, those of TLS 1.3 cannot be chosen.</summary>
    public IReadOnlyList<TlsCipherSuite> CipherSuites { get; init; } = [];

    internal SslProtocols Protocols =>
        MinVersion == "VersionTLS13" || (CipherSuites.Count > 0 && CipherSuites.All(Tls13Suites.Contains))
            ? SslProtocols.Tls13
            : SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Making one asks OpenSSL for each suite, so it is not done for each connection.</summary>
    internal CipherSuitesPolicy? Suites => CipherSuites.Count == 0 ? null : field ??= new(CipherSuites.Union(Tls13Suites));

    /// <returns>What reads the flags once they are parsed. It throws <see cref="UsageException"/> for a wrong one.</returns>
    public static Func<TlsPolicy> DeclareFlags(FlagSet flags)
    {
        var version = flags.String("tls-min-version", "", VersionHelp);
        var suites = flags.StringSlice("tls-cipher-suites", [], CipherSuitesHelp);
        return () =>
        {
            if (!IsVersion(version.Value))
                throw new UsageException($"--{version.Name}: \"{version.Value}\" {VersionRule}");
            try
            {
                return new() { MinVersion = version.Value, CipherSuites = [.. suites.Value.Select(ParseCipherSuite)] };
            }
            catch (FormatException unknown)
            {
                throw new UsageException($"--{suites.Name}: {unknown.Message}");
            }
        };
    }

    public static bool IsVersion(string name) => name is "" or "VersionTLS10" or "VersionTLS11" or "VersionTLS12" or "VersionTLS13";

    /// <summary>Go also knows the suites of ChaCha20 without their hash.</summary>
    public static TlsCipherSuite ParseCipherSuite(string name) =>
        name.StartsWith("TLS_", StringComparison.Ordinal)
        && Enum.TryParse<TlsCipherSuite>(name.EndsWith("POLY1305", StringComparison.Ordinal) ? name + "_SHA256" : name, out var suite)
            ? suite
            : throw new FormatException($"\"{name}\" is not a cipher suite like TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
}
