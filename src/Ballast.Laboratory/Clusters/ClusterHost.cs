using System.Net;
using System.Text.Json.Serialization;
using Ballast.Admin.Configuration;

namespace Ballast.Laboratory.Clusters;

public enum HostRole
{
    LoadBalancer,
    Etcd,
    ControlPlane,
    Witness,
    Worker,
}

/// <summary>One host of a cluster on this machine.</summary>
/// <param name="Name"><c>control-plane-1</c>.</param>
/// <param name="Role">What it runs.</param>
/// <param name="Address">Its address in the cluster's network, or a loopback address.</param>
/// <param name="Zone"><c>zone-1</c>.</param>
public sealed record ClusterHost(string Name, HostRole Role, string Address, string Zone)
{
    [JsonIgnore]
    public IPAddress IPAddress => IPAddress.Parse(Address);

    [JsonIgnore]
    public bool IsNode => Role is HostRole.ControlPlane or HostRole.Worker;

    /// <summary>A load balancer has none.</summary>
    internal ClusterFileRole FileRole => Enum.Parse<ClusterFileRole>($"{Role}");

    /// <summary>The last number of its address.</summary>
    internal byte Number => IPAddress.GetAddressBytes()[^1];
}
