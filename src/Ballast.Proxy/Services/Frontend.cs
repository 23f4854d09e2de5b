using System.Net;
using Ballast.Client;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Services;

/// <summary>What a client connects to. It prints as the key of the nftables maps.</summary>
internal sealed record Destination(IPAddress Address, string Protocol, int Port)
{
    public IPFamily Family => IPFamily.Of(Address);

    public override string ToString() => $"{Address.InRule} . {Protocol} . {Port}";
}

/// <summary>If several frontends have the same destination, the kind that comes first here gets it.</summary>
internal enum FrontendKind
{
    /// <summary>A cluster IP in kube-system with endpoints. So a CoreDNS can take over the DNS address, and a tenant cannot.</summary>
    SystemClusterIP,
    NodeDns,
    ClusterIP,
    NodePort,
    LoadBalancer,
    ExternalIP,
}

/// <summary>One way into one port of a Service, and where it leads from this node.</summary>
/// <param name="Service">The owning Service.</param>
/// <param name="Kind">How the Service came by the address.</param>
/// <param name="Destination">The address.</param>
/// <param name="Endpoints">Where new connections go.</param>
internal sealed record Frontend(ObjectKey Service, FrontendKind Kind, Destination Destination, IReadOnlyList<IPEndPoint> Endpoints)
{
    /// <summary>Of two frontends of one kind, the older Service's gets the destination.</summary>
    public DateTime? Created { get; init; }

    /// <summary>With <c>externalTrafficPolicy: Local</c>, where connections from outside the cluster go instead; otherwise null.</summary>
    public IReadOnlyList<IPEndPoint>? ExternalEndpoints { get; init; }

    /// <summary>All endpoints that can answer, whatever the traffic policy. Existing flows to them are left alone.</summary>
    public IReadOnlyList<IPEndPoint> Serving { get; init; } = Endpoints;

    /// <summary>The endpoints that may be on this node, and so may be sent their own connections.</summary>
    public IReadOnlyList<IPAddress> Hairpins { get; init; } = [];

    /// <summary>The only clients that may connect; null for all.</summary>
    public IReadOnlyList<IPNetwork>? SourceRanges { get; init; }

    /// <summary>How long a client sticks to its endpoint; null without session affinity.</summary>
    public int? AffinitySeconds { get; init; }

    /// <summary>The address may come to this node's interface, and must not lead to the node's own servers then.</summary>
    public bool IsOfPool { get; init; }

    public bool IsExternal => Kind >= FrontendKind.NodePort;
}
