using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Health;

namespace Ballast.ComponentBase.Http;

/// <summary>
/// Opens TCP connections, and races the addresses of a name (RFC 8305). .NET tries them in turn, and waits two minutes for one that does
/// not answer.
/// </summary>
public sealed record Dialer
{
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>For the kernel at each address. The time that the name's lookup takes does not count.</summary>
    public TimeSpan AcknowledgeWithin { get; init; } = Timeout.InfiniteTimeSpan;

    public Func<AddressFamily, Socket> OpenSocket { get; init; } = family => new(family, SocketType.Stream, ProtocolType.Tcp);

    /// <summary>For <see cref="HttpTransport.Connect"/>.</summary>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel) =>
        new NetworkStream(
            await ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancel).ConfigureAwait(false),
            ownsSocket: true
        );

    /// <exception cref="SocketException">The name is unknown, or each of its addresses has failed.</exception>
    public async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancel) =>
        await ConnectAsync(await ResolveAsync(host, cancel).ConfigureAwait(false), port, cancel).ConfigureAwait(false);

    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancel) =>
        IPAddress.TryParse(host, out var address) ? [address] : await Dns.GetHostAddressesAsync(host, cancel).ConfigureAwait(false);

    /// <exception cref="SocketException">Each has failed. It is the failure of the first, which the resolver prefers.</exception>
    public async Task<Socket> ConnectAsync(IPAddress[] addresses, int port, CancellationToken cancel)
    {
        if (addresses is [])
            throw new SocketException((int)SocketError.HostNotFound);
        return await (
            addresses is [var only] ? AttemptAsync(new(only, port), cancel) : RaceAsync(new(Interleaved(addresses)), port, cancel)
        ).ConfigureAwait(false);
    }

    /// <summary>The families take turns, so that a broken one costs only one delay.</summary>
    internal static IEnumerable<IPAddress> Interleaved(IPAddress[] addresses) =>
        addresses
            .Distinct()
            .GroupBy(address => address.AddressFamily)
            .SelectMany(family => family.Index())
            .OrderBy(each => each.Index)
            .Select(each => each.Item);

    private async Task<Socket> RaceAsync(Queue<IPAddress> addresses, int port, CancellationToken cancel)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        List<Task<Socket>> attempts = [],
            open = [];
        Task<Socket>? winner = null;
        while (winner is null && addresses.Count + open.Count > 0)
        {
            if (addresses.TryDequeue(out var next))
            {
                attempts.Add(AttemptAsync(new(next, port), over.Token));
                open.Add(attempts[^1]);
            }
            await ((Task)Task.WhenAny(open))
                .WaitAsync(AttemptDelay, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            open.RemoveAll(attempt => attempt.IsCompleted);
            winner = attempts.Find(attempt => attempt.IsCompletedSuccessfully);
        }
        await over.CancelAsync().ConfigureAwait(false);
        await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Only one of them counts.
        foreach (var spare in attempts.Where(attempt => attempt != winner && attempt.IsCompletedSuccessfully))
            (await spare.ConfigureAwait(false)).Dispose();
        if (winner is null)
            cancel.ThrowIfCancellationRequested();
        return await (winner ?? attempts[0]).ConfigureAwait(false);
    }

    private async Task<Socket> AttemptAsync(IPEndPoint server, CancellationToken cancel)
    {
        if (server.Address.IsIPv4MappedToIPv6)
            server.Address = server.Address.MapToIPv4();
        var socket = OpenSocket(server.AddressFamily);
        try
        {
            socket.NoDelay = true;
            var connecting = socket.ConnectAsync(server, cancel).AsTask();
            await connecting.WaitAsync(AcknowledgeWithin, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // The kernel has the last word, in case it is this process that was slow.
            if (!connecting.IsCompleted && TcpInfo.Of(socket) is null)
                throw new SocketException((int)SocketError.TimedOut);
            await connecting.ConfigureAwait(false);
            // The socket keeps this. SocketsHttpHandler asks for it, and after a reset would throw what no caller expects.
            _ = socket.RemoteEndPoint;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
