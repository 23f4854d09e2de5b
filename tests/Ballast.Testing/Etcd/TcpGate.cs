using System.Net;
using System.Net.Sockets;

namespace Ballast.Testing.Etcd;

/// <summary>
/// A network path to one address that a test can cut, so that connections through it break and new ones are closed at once, or hold
/// up in one direction.
/// </summary>
public class TcpGate : IAsyncDisposable
{
    private readonly Uri _target;
    private readonly TcpListener _listener = new(IPAddress.Loopback, TestPort.Reserve());
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Cancelled when the path is cut; replaced when it is repaired.</summary>
    private volatile CancellationTokenSource _path = new();
    private readonly Task _accepting;
    private volatile bool _holdsRequests;
    private volatile bool _holdsAnswers;

    public TcpGate(Uri target)
    {
        _target = target;
        _listener.Start();
        Address = new Uri($"{target.Scheme}://127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}");
        _accepting = AcceptAsync();
    }

    /// <summary>Where clients connect.</summary>
    public Uri Address { get; }

    public void Cut() => _path.Cancel();

    /// <summary>Breaks the open connections and drops what is held. A client that reconnects at once finds the path whole.</summary>
    public void Reset()
    {
        Interlocked.Exchange(ref _path, new()).Cancel();
        Mend();
    }

    /// <summary>Holds requests until the path is repaired. Held data is dropped if the path is cut.</summary>
    public void HoldRequests() => _holdsRequests = true;

    /// <summary>Holds responses until the path is repaired. Held data is dropped if the path is cut.</summary>
    public void HoldAnswers() => _holdsAnswers = true;

    public void Mend()
    {
        if (_path.IsCancellationRequested)
            _path = new();
        _holdsRequests = _holdsAnswers = false;
    }

    /// <summary>The gates for the two directions of one connection, checked repeatedly.</summary>
    private protected virtual Task<(Func<bool> Requests, Func<bool> Answers)> HoldsAsync(Socket client, CancellationToken broken) =>
        Task.FromResult<(Func<bool>, Func<bool>)>((() => _holdsRequests, () => _holdsAnswers));

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = CarryAsync(await _listener.AcceptTcpClientAsync(_stop.Token));
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // disposed
        }
    }

    private async Task CarryAsync(TcpClient client)
    {
        using var target = new TcpClient { NoDelay = true };
        using var broken = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, _path.Token);
        using (client)
        {
            try
            {
                broken.Token.ThrowIfCancellationRequested();
                client.NoDelay = true;
                var holds = await HoldsAsync(client.Client, broken.Token);
                await target.ConnectAsync(_target.Host, _target.Port, broken.Token);
                await Task.WhenAny(
                    CopyAsync(client.GetStream(), target.GetStream(), holds.Requests, broken.Token),
                    CopyAsync(target.GetStream(), client.GetStream(), holds.Answers, broken.Token)
                );
                await broken.CancelAsync();
            }
            catch (Exception e)
                when (e
                        is IOException
                            or SocketException
                            or ObjectDisposedException
                            or OperationCanceledException
                            or InvalidOperationException
                )
            {
                // one side went away; the other follows
            }
        }
    }

    private static async Task CopyAsync(NetworkStream from, NetworkStream to, Func<bool> holds, CancellationToken broken)
    {
        var buffer = new byte[16 << 10];
        while (await from.ReadAsync(buffer, broken) is var read and > 0)
        {
            while (holds())
                await Task.Delay(5, broken);
            await to.WriteAsync(buffer.AsMemory(0, read), broken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting;
        GC.SuppressFinalize(this);
    }
}
