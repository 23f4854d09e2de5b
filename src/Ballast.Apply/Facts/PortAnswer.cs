namespace Ballast.Apply.Facts;

/// <summary>A TCP port of a host.</summary>
internal sealed record HostPort(string Address, int Port);

/// <summary>What came of a connection to a port.</summary>
internal enum PortAnswer
{
    Open,

    /// <summary>Nothing listens, or a firewall answers as if so.</summary>
    Refused,

    /// <summary>There is no route, or a firewall says that it is prohibited.</summary>
    Unreachable,

    /// <summary>No answer at all.</summary>
    Dropped,
}
