using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ballast.Etcd.Transport;
using Etcdserverpb;
using Grpc.Core;

namespace Ballast.Etcd.Tests;

/// <summary>What a real member rarely does, played frame by frame. What matters most is whether a write counts as sent.</summary>
public sealed class ConnectionTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<IDisposable> _opened = [];
    private NetworkStream _wire = null!;

    public ConnectionTests() => _listener.Start();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _opened.ForEach(each => each.Dispose());
        _wire?.Dispose();
        _listener.Dispose();
    }

    [Fact]
    public async Task Nothing_is_sent_to_a_member_that_accepts_and_stays_silent()
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => Put(Connect(dialSeconds: 0.2)));
        Assert.False(Calls.WasSent(failure));
    }

    [Fact]
    public async Task A_call_on_a_connection_that_breaks_counts_as_sent_and_is_not_repeated()
    {
        var client = Connect();
        var lost = Put(client);
        await AcceptAsync();
        await NextAsync(FrameType.Data);
        _wire.Close();
        Assert.True(Calls.WasSent(await Assert.ThrowsAsync<RpcException>(() => lost)));

        var next = Put(client, "next");
        await AcceptAsync();
        var request = await NextAsync(FrameType.Data);
        Assert.Equal("next", PutRequest.Parser.ParseFrom(request.Payload.Span[Messages.PrefixLength..]).Key.ToStringUtf8());
        await AnswerAsync(request.Stream, revision: 5);
        Assert.Equal(5, (await next).Header.Revision);
    }

    [Fact]
    public async Task After_a_GOAWAY_earlier_calls_finish_and_later_ones_count_as_not_sent()
    {
        var client = Connect();
        var (earlier, later) = (Put(client), Put(client));
        await AcceptAsync();
        await NextAsync(FrameType.Data);
        await NextAsync(FrameType.Data);
        await SendAsync(FrameType.GoAway, 0, 0, [0, 0, 0, 1, 0, 0, 0, 0]);
        Assert.False(Calls.WasSent(await Assert.ThrowsAsync<RpcException>(() => later)));
        await AnswerAsync(1, revision: 7);
        Assert.Equal(7, (await earlier).Header.Revision);
    }

    [Theory]
    [InlineData(0x7, false)] // REFUSED_STREAM
    [InlineData(0x2, true)]
    [InlineData(0x8, true)]
    [InlineData(0xB, true)]
    public async Task Only_a_refused_stream_counts_as_not_sent(byte code, bool wasSent)
    {
        var call = Put(Connect());
        await AcceptAsync();
        await SendAsync(FrameType.Reset, 0, (await NextAsync(FrameType.Data)).Stream, [0, 0, 0, code]);
        Assert.Equal(wasSent, Calls.WasSent(await Assert.ThrowsAsync<RpcException>(() => call)));
    }

    [Fact]
    public async Task Calls_beyond_the_members_limit_wait_for_their_turn()
    {
        var client = Connect();
        var (first, second) = (Put(client), Put(client));
        await AcceptAsync(settings: [0, 3, 0, 0, 0, 1]);
        Assert.Equal(1, (await NextAsync(FrameType.Data)).Stream);
        await SendAsync(FrameType.Ping, 0, 0, new byte[8]);
        Assert.Equal(FrameType.Ping, (await NextAsync(null)).Type);
        await AnswerAsync(1, revision: 1);
        await AnswerAsync((await NextAsync(FrameType.Data)).Stream, revision: 2);
        Assert.Equal((1, 2), ((await first).Header.Revision, (await second).Header.Revision));
    }

    [Fact]
    public async Task An_answer_may_come_in_single_bytes_with_padding_and_continued_trailers()
    {
        var call = Put(Connect());
        await AcceptAsync();
        await NextAsync(FrameType.Data);
        await SendAsync(FrameType.Headers, Frame.EndHeaders, 1, [0x20, 0x88]);
        foreach (var each in Messages.Encode(new PutResponse { Header = new() { Revision = 300 } }))
            await SendAsync(FrameType.Data, 0x8, 1, [2, each, 0, 0]);
        var trailers = Header("grpc-status", "0");
        await SendAsync(FrameType.Headers, Frame.EndStream, 1, trailers[..4]);
        await SendAsync(FrameType.Continuation, Frame.EndHeaders, 1, trailers[4..]);
        Assert.Equal(300, (await call).Header.Revision);
    }

    [Fact]
    public async Task A_call_ends_at_its_deadline_and_the_member_is_told()
    {
        var client = Connect();
        var opening = Put(client);
        await AcceptAsync();
        await AnswerAsync((await NextAsync(FrameType.Data)).Stream, revision: 1);
        await opening;
        var call = client.PutAsync(new(), deadline: DateTime.UtcNow.AddSeconds(1), cancellationToken: Cancel).ResponseAsync;
        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);
        Assert.Equal(3, (await NextAsync(FrameType.Reset)).Stream);
    }

    [Fact]
    public async Task A_web_server_in_the_members_place_is_named()
    {
        var call = Put(Connect());
        await AcceptAsync();
        await SendAsync(FrameType.Headers, Frame.EndHeaders, (await NextAsync(FrameType.Data)).Stream, [0x8D]);
        Assert.Equal("the answer is not gRPC, but HTTP status 404", (await Assert.ThrowsAsync<RpcException>(() => call)).Status.Detail);
    }

    [Fact]
    public void A_long_message_is_unescaped() =>
        Assert.Equal(
            new(0, StatusCode.NotFound, "100% " + new string('x', 130)),
            HeaderBlock.Read([
                .. Header("grpc-status", "5"),
                0,
                12,
                .. "grpc-message"u8,
                127,
                10,
                .. "100%25 "u8,
                .. Enumerable.Repeat((byte)'x', 130),
            ])
        );

    /// <summary>The examples are those of RFC 7541, appendix C.</summary>
    [Theory]
    [InlineData("f1e3c2e5f23a6ba0ab90f4ff", "www.example.com")]
    [InlineData("d07abe941054d444a8200595040b8166e082a62d1bff", "Mon, 21 Oct 2013 20:13:21 GMT")]
    public void Coded_text_is_read(string hex, string expected)
    {
        var text = new char[100];
        Assert.Equal(expected, new string(text, 0, Huffman.Decode(Convert.FromHexString(hex), text)));
    }

    private static Task<PutResponse> Put(KV.KVClient client, string key = "k") =>
        client.PutAsync(new() { Key = KeyValueCalls.Text(key) }, cancellationToken: Cancel).ResponseAsync;

    private static byte[] Header(string name, string value) =>
        [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    private KV.KVClient Connect(double dialSeconds = 30)
    {
        var address = new Uri($"http://{_listener.LocalEndpoint}");
        var channel = new MemberChannel(address, new([address]) { DialTimeout = TimeSpan.FromSeconds(dialSeconds) }, new());
        _opened.Add(channel);
        return new(channel);
    }

    private async Task AcceptAsync(byte[]? settings = null)
    {
        _wire = new(await _listener.AcceptSocketAsync(Cancel), ownsSocket: true);
        await _wire.ReadExactlyAsync(new byte["PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".Length], Cancel);
        await SendAsync(FrameType.Settings, 0, 0, settings ?? []);
    }

    /// <summary>Skips frames of other types; none for null.</summary>
    private async Task<Frame> NextAsync(FrameType? type)
    {
        while (true)
        {
            var bytes = new byte[Frame.HeaderLength + Frame.MaxPayload];
            await _wire.ReadExactlyAsync(bytes.AsMemory(0, Frame.HeaderLength), Cancel);
            await _wire.ReadExactlyAsync(bytes.AsMemory(Frame.HeaderLength, (bytes[1] << 8) | bytes[2]), Cancel);
            ReadOnlyMemory<byte> unread = bytes;
            if (Frame.TryTake(ref unread, out var frame) && frame.Type == (type ?? frame.Type))
                return frame;
        }
    }

    private async Task AnswerAsync(int stream, long revision)
    {
        await SendAsync(FrameType.Headers, Frame.EndHeaders, stream, [0x88]);
        await SendAsync(FrameType.Data, 0, stream, Messages.Encode(new PutResponse { Header = new() { Revision = revision } }));
        await SendAsync(FrameType.Headers, Frame.EndHeaders | Frame.EndStream, stream, Header("grpc-status", "0"));
    }

    private async Task SendAsync(FrameType type, byte flags, int stream, byte[] payload)
    {
        var frame = new ArrayBufferWriter<byte>();
        Frame.Write(frame, type, flags, stream, payload);
        await _wire.WriteAsync(frame.WrittenMemory, Cancel);
    }
}
