using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ballast.Apply.Machines;

namespace Ballast.Apply.Operations;

/// <summary>
/// A port on loopback that leads to the cluster's endpoint, through whichever host works: it outlasts the loss of any. TLS stays between
/// the client and the API server.
/// </summary>
internal sealed class ApiTunnel : IAsyncDisposable
{
    /// <summary>How long a host is waited for before the next one is tried beside it.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(700);

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(15);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<Task, bool> _carrying = [];
    private readonly IReadOnlyList<Machine> _hosts;
    private readonly string _target;
    private readonly TimeProvider _time;
    private readonly Task _accepting;
    private volatile Machine _lastGood;

    public ApiTunnel(IReadOnlyList<Machine> hosts, Uri endpoint, TimeProvider time)
    {
        _hosts = hosts;
        _lastGood = hosts[0];
        _target = $"{endpoint.Host}:{endpoint.Port}";
        _time = time;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public EndPoint Address => _listener.LocalEndpoint;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_carrying.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            var carrying = CarryAsync(await _listener.AcceptTcpClientAsync(_stop.Token));
            _carrying[carrying] = true;
            // A connection that fails is closed, which is how its client learns of it.
            _ = carrying.ContinueWith(done => _carrying.TryRemove(done, out _), TaskScheduler.Default);
        }
    }

    private async Task CarryAsync(TcpClient client)
    {
        using var near = client;
        client.NoDelay = true;
        var stream = client.GetStream();
        if (await RaceAsync(await ReadAsync(stream, _stop.Token)) is not { } winner)
            return;
        await using var far = winner.Stream;
        await stream.WriteAsync(winner.Answer, _stop.Token);
        await Task.WhenAny(stream.CopyToAsync(far, _stop.Token), far.CopyToAsync(stream, _stop.Token));
    }

    /// <summary>TLS's hello may be sent more than once, and only an answer to it shows that a way works.</summary>
    private async Task<Way?> RaceAsync(byte[] hello)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        race.CancelAfter(AnswerTimeout);
        var waiting = new Queue<Machine>(_hosts.Prepend(_lastGood).Distinct());
        var running = new List<Task<Way?>>();
        Way? winner = null;
        while (winner is null && !race.IsCancellationRequested && waiting.Count + running.Count > 0)
        {
            if (waiting.TryDequeue(out var next))
                running.Add(TryAsync(next, hello, race.Token));
            if (await Task.WhenAny([.. running, Task.Delay(HeadStart, _time, race.Token)]) is Task<Way?> done && running.Remove(done))
                winner = await done;
        }
        await race.CancelAsync();
        foreach (var late in (await Task.WhenAll(running)).OfType<Way>())
            await late.Stream.DisposeAsync();
        _lastGood = winner?.Host ?? _lastGood;
        return winner;
    }

    private async Task<Way?> TryAsync(Machine host, byte[] hello, CancellationToken cancel)
    {
        Stream? stream = null;
        try
        {
            stream = await host.DialAsync(_target, cancel);
            await stream.WriteAsync(hello, cancel);
            return new(host, stream, await ReadAsync(stream, cancel));
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            if (stream is not null)
                await stream.DisposeAsync();
            return null;
        }
    }

    private static async Task<byte[]> ReadAsync(Stream stream, CancellationToken cancel)
    {
        var buffer = new byte[16 << 10];
        return buffer[..await stream.ReadAtLeastAsync(buffer, 1, cancellationToken: cancel)];
    }

    private sealed record Way(Machine Host, Stream Stream, byte[] Answer);
}
