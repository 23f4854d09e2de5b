using System.Net;
using System.Text;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Dns;

internal enum RecordType
{
    A = 1,
    Cname = 5,
    Soa = 6,
    Ptr = 12,
    Txt = 16,
    Aaaa = 28,
    Srv = 33,
    Opt = 41,
    Any = 255,
}

internal enum ResponseCode
{
    NoError,
    FormErr,
    ServFail,
    NXDomain,
    NotImp,
    Refused,
}

/// <summary>The content of a response.</summary>
internal sealed record DnsAnswer(ResponseCode Code)
{
    public IReadOnlyList<DnsRecord> Records { get; init; } = [];

    public IReadOnlyList<DnsRecord> Authority { get; init; } = [];
}

/// <summary>A resource record (RFC 1035, section 3.2). Names are in lower case, without a dot at the end.</summary>
internal sealed record DnsRecord(string Name, RecordType Type, byte[] Data)
{
    /// <summary>Short, because asking again costs little: the server is on the same node.</summary>
    public const int TtlSeconds = 5;

    /// <summary>The name that a CNAME or PTR record points to.</summary>
    public string? Target { get; private init; }

    public static DnsRecord Address(string name, IPAddress address) =>
        new(name, IPFamily.V4.Has(address) ? RecordType.A : RecordType.Aaaa, address.GetAddressBytes());

    public static DnsRecord Pointing(string name, RecordType type, string target) =>
        new(name, type, DnsWire.Name(target)) { Target = target };

    public static DnsRecord Text(string name, string text) =>
        new(name, RecordType.Txt, [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)]);

    /// <summary>RFC 2782: priority, weight, port, target.</summary>
    public static DnsRecord Service(string name, int port, string target) =>
        new(name, RecordType.Srv, [.. DnsWire.Words(0, 100, port), .. DnsWire.Name(target)]);

    /// <summary>Of its five 32-bit numbers only the last matters here: how long a client may remember that a name is missing.</summary>
    public static DnsRecord Soa(string zone) =>
        new(
            zone,
            RecordType.Soa,
            [
                .. DnsWire.Name($"ns.dns.{zone}"),
                .. DnsWire.Name($"hostmaster.{zone}"),
                .. DnsWire.Words(0, 1, 0, 7200, 0, 1800, 0, 43200, 0, TtlSeconds),
            ]
        );
}
