using System.Net;
using System.Net.Sockets;
using Ballast.Apply.Facts;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Agent;

/// <summary>Connects to ports, and sends nothing. The answers are in their order.</summary>
internal sealed record TryPorts(IReadOnlyList<HostPort> Ports) : Request<IReadOnlyList<PortAnswer>>
{
    private const int AtOnce = 256;

    /// <summary>Enough for the kernel to send its first packet three times.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    protected override async Task<IReadOnlyList<PortAnswer>> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        List<PortAnswer> answers = [];
        foreach (var some in Ports.Chunk(AtOnce))
            answers.AddRange(await Task.WhenAll(some.Select(port => TryAsync(port, cancel))));
        return answers;
    }

    private async Task<PortAnswer> TryAsync(HostPort port, CancellationToken cancel)
    {
        var address = IPAddress.Parse(port.Address);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            var connecting = socket.ConnectAsync(address, port.Port, deadline.Token);
            deadline.CancelAfter(Timeout);
            await connecting;
            return PortAnswer.Open;
        }
        catch (SocketException failed)
        {
            return failed.SocketErrorCode == SocketError.ConnectionRefused ? PortAnswer.Refused : PortAnswer.Unreachable;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return PortAnswer.Dropped;
        }
    }
}

/// <summary>Listens where a new host's servers will, so that a firewall that rejects can be told from a port that is closed.</summary>
/// <param name="Marker">A file that it makes once it listens. It ends when that is deleted; false if it gave up before.</param>
internal sealed record HoldPorts(IReadOnlyList<HostPort> Ports, string Marker) : Request<bool>
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(50);

    internal override bool WaitsForOthers => false;

    /// <summary>In case the caller is gone, and the connection does not say so.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(2);

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        // The kernel completes connections by itself, so none has to be accepted.
        var listeners = Ports.Select(Listen).OfType<TcpListener>().ToList();
        try
        {
            AtomicFile.Write(Marker, "", AtomicFile.Secret);
            return await new Poll(PollEvery, Longest, agent.Time).UntilAsync(() => !File.Exists(Marker), cancel);
        }
        finally
        {
            listeners.ForEach(listener => listener.Dispose());
            File.Delete(Marker);
        }
    }

    private static TcpListener? Listen(HostPort port)
    {
        var listener = new TcpListener(IPAddress.Parse(port.Address), port.Port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException)
        {
            // It is in use, which the preflight check says.
            listener.Dispose();
            return null;
        }
    }
}
