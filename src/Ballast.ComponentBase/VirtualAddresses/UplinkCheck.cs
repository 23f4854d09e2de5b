using System.Net;
using System.Net.NetworkInformation;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// Finds a host that loses packets of full size, which BGP's and BFD's small ones do not show. It judges only while small pings are
/// answered, so a router that answers none counts against nobody. One serves all addresses of a process.
/// </summary>
/// <param name="ping">Pings the router, with a packet of full size or a small one.</param>
public sealed class UplinkCheck(Func<bool, Task<bool>> ping, TimeProvider time)
{
    /// <summary>So many results in a row change the verdict, in either direction: each change moves connections.</summary>
    private const int Streak = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(400);

    private readonly Lock _lock = new();
    private Task<bool>? _round;
    private long _startedAt;
    private int _dissent;
    private bool _loses;

    /// <summary>With the host's first gateway.</summary>
    public static UplinkCheck OfThisHost(TimeProvider time)
    {
        (IPAddress? Router, int Payload) uplink = default;
        return new(PingAsync, time);

        async Task<bool> PingAsync(bool isFull)
        {
            using var icmp = new Ping();
            try
            {
                // A small one follows a loss, which may come from a new gateway or MTU.
                uplink = uplink.Router is null || !isFull ? Find() : uplink;
                return uplink.Router is null
                    || (await icmp.SendPingAsync(uplink.Router, Timeout, new byte[isFull ? uplink.Payload : 0])).Status == IPStatus.Success;
            }
            catch (Exception unsent) when (unsent is PingException or NetworkInformationException or PlatformNotSupportedException)
            {
                return false;
            }
        }
    }

    /// <summary>Returns the last verdict without waiting, and starts on the next.</summary>
    public bool LosesLargePackets()
    {
        lock (_lock)
        {
            if (_round is not null && (!_round.IsCompleted || time.GetElapsedTime(_startedAt) < Interval))
                return _loses;
            _dissent = _round is not null && _round.Result != _loses ? _dissent + 1 : 0;
            if (_dissent == Streak)
            {
                _loses = !_loses;
                _dissent = 0;
            }
            _startedAt = time.GetTimestamp();
            _round = IsOnlyLargeLostAsync();
            return _loses;
        }
    }

    private async Task<bool> IsOnlyLargeLostAsync() => !await ping(true) && await ping(false);

    private static (IPAddress?, int) Find() =>
        (
            from link in NetworkInterface.GetAllNetworkInterfaces()
            from gateway in link.GetIPProperties().GatewayAddresses
            select (gateway.Address, Links.EchoSocket.FullPayload(link.GetIPProperties().GetIPv4Properties().Mtu, gateway.Address))
        ).FirstOrDefault();
}
