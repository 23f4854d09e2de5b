using Ballast.Admin;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Network;

/// <summary>
/// The addresses of a cluster whose zones are subnets. Its /24 is cut into blocks of 32: the first is the load balancers', the next six
/// are the zones', and the last is this machine's. A router has the last address of each block that hosts are in.
/// </summary>
internal static class RoutedZones
{
    public const int PrefixLength = 27;
    public const string RouterName = "router";

    private const int BlockSize = 32;
    private const int MostZones = 6;
    private const int FirstControlPlane = 1;
    private const int FirstEtcd = 10;
    private const int FirstWorker = 13;
    private const int Router = 30;

    /// <exception cref="ClusterException">The blocks have no room for that.</exception>
    public static void RequireRoom(int zones, int workers)
    {
        if (zones > MostZones)
            throw new ClusterException($"--zones {zones} is too many for --routed-zones: choose up to {MostZones}", 2);
        if (zones * (Router - FirstWorker) is var most && workers > most)
            throw new ClusterException($"--workers {workers} is too many for --routed-zones with --zones {zones}: choose up to {most}", 2);
    }

    /// <summary>The last number of a host's address.</summary>
    /// <param name="role">What it runs.</param>
    /// <param name="index">Counted from 0 among those of its role, which take turns at the zones.</param>
    /// <param name="zones">The number of zones.</param>
    public static int NumberOf(HostRole role, int index, int zones) => NumbersOf(role, index % zones + 1).First() + index / zones;

    /// <summary>The last numbers of the addresses that hosts of a role can have in a block.</summary>
    public static IEnumerable<int> NumbersOf(HostRole role, int block)
    {
        var (first, end) = role switch
        {
            HostRole.ControlPlane => (FirstControlPlane, FirstEtcd),
            HostRole.Worker => (FirstWorker, Router),
            _ => (FirstEtcd, FirstWorker),
        };
        return Enumerable.Range(block * BlockSize + first, end - first);
    }

    /// <summary>What hosts may announce by BGP: the first block, without the load balancers' addresses.</summary>
    public static IEnumerable<string> Announced(ClusterSpec spec) =>
        "4/30 8/29 16/28".Split(' ').Select(range => $"{spec.Network}.{spec.Subnet}.{range}");

    /// <summary>0 for the load balancers, or else the number of the zone.</summary>
    public static int BlockOf(ClusterHost host) => host.Number / BlockSize;

    /// <summary>The router as the hosts of a block see it: one more host there.</summary>
    public static ClusterHost RouterIn(ClusterSpec spec, int block) =>
        new(RouterName, HostRole.LoadBalancer, $"{spec.Network}.{spec.Subnet}.{block * BlockSize + Router}", "");
}
