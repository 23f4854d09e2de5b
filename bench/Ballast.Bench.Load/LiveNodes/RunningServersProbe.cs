using System.Net.Sockets;
using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>
/// Fails the check of a server that was killed, without trying to connect. A refused connection costs only the node that asks. But here a
/// thousand nodes would take that time from the servers that are left.
/// </summary>
internal sealed class RunningServersProbe(IHealthProbe real, Func<BackendAddress, bool> isKilled) : IHealthProbe
{
    public bool SharesConnection => real.SharesConnection;

    public ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel)
    {
        if (!isKilled(address))
            return real.ProbeAsync(address, cancel);
        var refused = new SocketException((int)SocketError.ConnectionRefused);
        return ValueTask.FromException<string?>(new HttpRequestException(refused.Message, refused));
    }

    public Task ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel) =>
        real.ListenAsync(address, period, heartbeat, cancel);

    public Task PingAsync(BackendAddress address, CancellationToken cancel) => real.PingAsync(address, cancel);

    public Task ReportEjectionAsync(BackendAddress address, CancellationToken cancel) => real.ReportEjectionAsync(address, cancel);

    public TcpInfo? TcpInfoOf(BackendAddress address) => real.TcpInfoOf(address);
}
