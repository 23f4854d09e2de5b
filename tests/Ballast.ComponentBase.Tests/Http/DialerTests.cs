using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Http;
using Ballast.Testing;

namespace Ballast.ComponentBase.Tests.Http;

public sealed class DialerTests : IDisposable
{
    private static readonly IPAddress Open = IPAddress.Parse("127.0.0.1");
    private static readonly IPAddress Silent = IPAddress.Parse("127.0.0.2");
    private static readonly IPAddress Closed = IPAddress.Parse("127.0.0.3");

    private readonly int _port = TestPort.Reserve();
    private readonly List<Socket> _servers = [];
    private readonly List<Socket> _dialed = [];

    public DialerTests()
    {
        Listen(Open, backlog: 10);
        // The kernel drops each SYN for a port whose queue is full.
        Listen(Silent, backlog: 0);
        Add(_servers).Connect(Silent, _port);
    }

    private Dialer Dialer => new() { OpenSocket = _ => Add(_dialed) };

    [Fact]
    public async Task A_connection_that_is_reset_at_once_fails_its_request_like_any_other()
    {
        var transport = new HttpTransport
        {
            Connect = async (context, cancel) =>
            {
                var stream = await Dialer.ConnectAsync(context, cancel);
                _servers[0].Dispose();
                await Eventually.TrueAsync(() => _dialed[0].Poll(0, SelectMode.SelectRead), "the reset arrives");
                return stream;
            },
        };
        using var http = transport.CreateClient(TimeSpan.FromSeconds(30));

        await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync(new Uri($"https://{Open}:{_port}"), TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public async Task The_address_that_answers_wins_while_a_silent_one_is_still_tried()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        using var socket = await Dialer.ConnectAsync([Silent, Closed, Open], _port, deadline.Token);

        Assert.Equal(new IPEndPoint(Open, _port), socket.RemoteEndPoint);
        Assert.Equal([true, true, false], _dialed.Select(each => each.SafeHandle.IsClosed));
    }

    [Fact]
    public async Task If_all_fail_the_first_says_why()
    {
        var dialer = Dialer with { AcknowledgeWithin = TimeSpan.FromMilliseconds(300) };

        var failure = await Assert.ThrowsAsync<SocketException>(() =>
            dialer.ConnectAsync([Silent, Closed], _port, TestContext.Current.CancellationToken)
        );

        Assert.Equal(SocketError.TimedOut, failure.SocketErrorCode);
    }

    [Fact]
    public async Task Cancelling_closes_every_attempt()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Dialer.ConnectAsync([Closed, Silent], _port, deadline.Token));
        Assert.Equal([true, true], _dialed.Select(each => each.SafeHandle.IsClosed));
    }

    [Fact]
    public void The_families_take_turns() =>
        Assert.Equal(
            "fd00::1 10.0.0.1 fd00::2 fd00::3",
            string.Join(' ', Dialer.Interleaved([.. "fd00::1 fd00::2 fd00::3 10.0.0.1 10.0.0.1".Split().Select(IPAddress.Parse)]))
        );

    public void Dispose() => _servers.ForEach(socket => socket.Dispose());

    private static Socket Add(List<Socket> sockets)
    {
        sockets.Add(new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        return sockets[^1];
    }

    private void Listen(IPAddress address, int backlog)
    {
        var listener = Add(_servers);
        listener.Bind(new IPEndPoint(address, _port));
        listener.Listen(backlog);
    }
}
