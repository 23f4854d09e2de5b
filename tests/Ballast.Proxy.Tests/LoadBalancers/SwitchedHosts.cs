using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.LoadBalancers;

/// <summary>
/// Three hosts that compete for ten addresses, and their router as the client, on a switch whose ports are named after them.
/// <c>holder</c> starts first, and <c>standby</c> is next in line.
/// </summary>
internal sealed class SwitchedHosts(bool isIPv6, bool usesKeepalived) : IAsyncDisposable
{
    private const int Port = 7;
    private const int RequestBytes = 4000;

    private readonly NetworkNamespace _switch = new("switch");
    private readonly NetworkNamespace[] _hosts = [new("router"), new("holder"), new("third"), new("standby")];
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("ballast-switch-");
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];
    private readonly List<Process> _keepalived = [];
    private Socket? _session;

    private IEnumerable<IPAddress> Vips => Enumerable.Range(50, 10).Select(AddressOf);

    public NetworkNamespace FirstHolder => _hosts[1];

    public async Task StartAsync()
    {
        await _switch.IpAsync("link add br0 up type bridge mcast_snooping 0");
        foreach (var (index, host) in _hosts.Index())
            await PlugAsync(host, index + 1);
        _hosts[0].Set("1", "ipv4/ip_forward", "ipv6/conf/all/forwarding");
        Compete(_hosts[1]);
        await Eventually.TrueAsync(AskAsync, "the first holder", TimeSpan.FromSeconds(20));
        Compete(_hosts[2]);
        Compete(_hosts[3]);
        await Task.Delay(TimeSpan.FromSeconds(7));
    }

    /// <param name="rules">Of nftables, for all frames that the switch forwards.</param>
    public Task SetFaultAsync(string rules) =>
        _switch.RunAsync(
            "nft",
            $"flush ruleset; table bridge fault {{ chain forward {{ type filter hook forward priority 0; {rules}; }}; }}"
        );

    /// <summary>Sends ten requests a second on one session, and opens another when that is reset or silent for a second.</summary>
    public async Task<(int Answers, int Broken, bool EndsWell)> WatchAsync(double seconds)
    {
        var (answers, broken, isUp) = (0, 0, true);
        for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < seconds; await Task.Delay(100))
        {
            var isAnswered = await AskAsync();
            (answers, broken, isUp) = (answers + (isAnswered ? 1 : 0), broken + (isUp && !isAnswered ? 1 : 0), isAnswered);
        }
        return (answers, broken, isUp);
    }

    /// <summary>As <c>status</c> counts them.</summary>
    public async Task<int> HoldersAsync() =>
        (
            await _hosts[0]
                .Inside(() =>
                    HolderSearch.RunAsync(VipOf(Vips.Last()), Enumerable.Range(2, 3).Select(AddressOf), TimeProvider.System, _stop.Token)
                )
        ).Count;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var process in _keepalived)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
        }
        await Task.WhenAll(_running);
        foreach (var owned in (IDisposable?[])[_session, _stop, _switch, .. _hosts, .. _keepalived])
            owned?.Dispose();
        _folder.Delete(recursive: true);
    }

    private IPAddress AddressOf(int number) => IPAddress.Parse(isIPv6 ? $"fd00::{number}" : $"192.168.0.{number}");

    private VirtualAddress VipOf(IPAddress address) => new(address, isIPv6 ? 128 : 32, "eth0");

    private async Task PlugAsync(NetworkNamespace host, int number)
    {
        host.Set("0", "ipv6/conf/default/accept_dad");
        await _switch.IpAsync(
            $"link add name {host.Name} up master br0 type veth peer name eth0 address 02:00:00:00:00:0{number} netns {host.Path}"
        );
        await host.IpAsync("link set lo up", "link set eth0 up", $"address add {AddressOf(number)}/{(isIPv6 ? 64 : 24)} dev eth0");
        if (number > 1)
            await host.IpAsync($"route add {(isIPv6 ? "::/0" : "0.0.0.0/0")} via {AddressOf(1)}");
    }

    private void Compete(NetworkNamespace host)
    {
        _running.Add(ServeAsync(host));
        if (usesKeepalived)
        {
            _keepalived.Add(StartKeepalived(host));
            return;
        }
        var elector = new AddressElector(TimeProvider.System, NullLogger.Instance) { Enter = host.Tools.Enter };
        var candidacy = new Candidacy(() => Fitness.Fit) { Grace = new(() => true, () => false) };
        _running.AddRange(Vips.Select(address => elector.RunAsync(VipOf(address), candidacy, _stop.Token)));
    }

    private Process StartKeepalived(NetworkNamespace host)
    {
        var path = Path.Join(_folder.FullName, host.Name);
        string[] settings = ["state BACKUP", "nopreempt", "interface eth0", "virtual_router_id 1", "advert_int 1"];
        File.WriteAllLines(path, ["vrrp_instance test {", .. settings, "virtual_ipaddress {", .. Vips.Select(vip => $"{vip}"), "}", "}"]);
        return Process.Start(
            "nsenter",
            [$"--net={host.Path}", "keepalived", "-nPG", "-f", path, "-p", $"{path}.pid", "-r", $"{path}.vrrp"]
        );
    }

    private async Task ServeAsync(NetworkNamespace host)
    {
        using var listener = host.Socket(SocketType.Stream);
        listener.Bind(new IPEndPoint(IPAddress.IPv6Any, Port));
        listener.Listen();
        await AcceptAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task AcceptAsync()
        {
            while (true)
                _ = EchoAsync(new(await listener.AcceptAsync(_stop.Token), ownsSocket: true));
        }

        async Task EchoAsync(NetworkStream stream)
        {
            await using (stream)
                await stream.CopyToAsync(stream, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> AskAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        try
        {
            if (_session is null)
                await (_session = _hosts[0].Socket(SocketType.Stream)).ConnectAsync(Vips.Last(), Port, deadline.Token);
            await using var stream = new NetworkStream(_session);
            await stream.WriteAsync(new byte[RequestBytes], deadline.Token);
            await stream.ReadExactlyAsync(new byte[RequestBytes], deadline.Token);
            return true;
        }
        catch (Exception broken) when (broken is IOException or SocketException or OperationCanceledException)
        {
            _session!.Dispose();
            _session = null;
            return false;
        }
    }
}
