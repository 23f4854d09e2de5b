using System.Net;
using System.Net.Sockets;
using Ballast.Admin.LoadBalancers;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Phases.Preflight;

/// <summary>Checks that this host can announce the virtual address and those of the pool, and would take them from nobody.</summary>
internal sealed class VirtualAddressCheck : IPreflightCheck
{
    private const string Name = "VirtualAddress";
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(500);

    public async Task<IReadOnlyList<PreflightFinding>> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        List<PreflightFinding> findings = [];
        if (
            context is { IsControlPlane: true, Cluster.VirtualAddress: { } vip }
            && await ObstacleAsync(context, vip, cancel) is { } obstacle
        )
            findings.Add(new(Name, IsError: true, obstacle));
        // The hosts of "up" are checked from outside their network.
        if (context is { IsNode: true, Neighbours: null, Bgp: null, Cluster.LoadBalancerServices: { Enabled: true } services })
            findings.AddRange(
                from range in services.Pool
                where !range.Contains(context.Host.Address) && Problem(range.First) is not null
                select new PreflightFinding(
                    "LoadBalancerPool",
                    IsError: false,
                    $"this host will not announce {range}: {Problem(range.First)}"
                )
            );
        return findings;
    }

    private static Task<string?> ObstacleAsync(PhaseContext context, IPAddress vip, CancellationToken cancel)
    {
        var isNewCluster = context.Discovered is null && !File.Exists(context.Paths.Manifest(HostBalancer.Component));
        return ObstacleAsync(new(vip, context.Cluster.ApiPort), isNewCluster, context.Cluster.Bgp is not null, context.Time, cancel);
    }

    /// <summary>Why this host cannot hold a virtual address; null if it can.</summary>
    /// <param name="isNew">No other control plane holds it yet.</param>
    /// <param name="hasBgp">It then need not be on a link of the host.</param>
    public static async Task<string?> ObstacleAsync(IPEndPoint served, bool isNew, bool hasBgp, TimeProvider time, CancellationToken cancel)
    {
        var vip = served.Address;
        if (!Environment.IsPrivilegedProcess)
            return $"only root can hold the virtual address {vip}";
        if (Problem(vip, hasBgp) is { } problem)
            return $"{problem}: the virtual address must be a free one on a link that all control planes share, or be announced by bgp";
        return isNew && await IsInUseAsync(served, time, cancel)
            ? $"another machine answers at {vip}: choose a free address, outside the range of DHCP"
            : null;
    }

    private static string? Problem(IPAddress address, bool hasBgp = false)
    {
        try
        {
            return VirtualAddress.OnThisHost(address) is null && !hasBgp
                ? $"no interface of this host is in the subnet of {address}"
                : null;
        }
        catch (UsageException own)
        {
            return own.Message;
        }
    }

    /// <summary>A refusal is an answer too.</summary>
    private static async Task<bool> IsInUseAsync(IPEndPoint endpoint, TimeProvider time, CancellationToken cancel)
    {
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endpoint, cancel).AsTask().WaitAsync(AnswerTimeout, time, cancel);
            return true;
        }
        catch (Exception unavailable) when (unavailable is SocketException or TimeoutException)
        {
            return unavailable is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }
}
