using System.Buffers;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Ballast.ComponentBase.Serving;

/// <summary>Proxies connections that switch from HTTP/1.1 to another protocol, such as WebSocket or SPDY (RFC 9110, 7.8).</summary>
public static class HttpUpgrade
{
    private const int BufferSize = 32 * 1024;

    /// <summary>An upgrade to HTTP/2 does not count: it would carry further requests past authorization.</summary>
    public static bool IsRequested(HttpContext context) =>
        context.Features.Get<IHttpUpgradeFeature>()?.IsUpgradableRequest == true
        && context.Request.Headers.Upgrade.ToString() is { Length: > 0 } protocol
        && !protocol.Contains("h2c", StringComparison.OrdinalIgnoreCase);

    /// <summary>Makes <paramref name="request"/> ask for an upgrade to <paramref name="protocol"/>.</summary>
    public static void Request(HttpRequestMessage request, string protocol)
    {
        request.Headers.Connection.Add("Upgrade");
        request.Headers.TryAddWithoutValidation("Upgrade", protocol);
    }

    /// <summary>Keeps the connection open if the client stops reading for a while, as it does when its output goes to a pager.</summary>
    public static void AllowSlowReader(HttpContext context) => context.Features.Get<IHttpMinResponseDataRateFeature>()?.MinDataRate = null;

    /// <summary>Passes a backend's 101 answer to the client, then relays bytes until either side closes.</summary>
    /// <remarks><paramref name="received"/> is told the size of each piece that the client sends.</remarks>
    public static async Task RelayAsync(
        HttpContext context,
        HttpResponseMessage switched,
        CancellationToken cancel,
        Action<int>? received = null
    )
    {
        foreach (var (name, values) in switched.Headers.NonValidated)
            context.Response.Headers[name] = values.ToArray();
        AllowSlowReader(context);
        await using var backend = await switched.Content.ReadAsStreamAsync(cancel);
        await RelayAsync(await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync(), backend, cancel, received);
    }

    /// <summary>Copies both ways until either side closes or breaks. An idle relay holds no buffer.</summary>
    public static async Task RelayAsync(Stream client, Stream backend, CancellationToken cancel, Action<int>? received = null)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await Task.WhenAll(CopyAsync(client, backend, received, ended), CopyAsync(backend, client, null, ended));
    }

    /// <summary>True for what reading or writing throws when the connection is gone.</summary>
    public static bool IsDisconnect(Exception failure) => failure is IOException or WebSocketException or OperationCanceledException;

    private static async Task CopyAsync(Stream from, Stream to, Action<int>? received, CancellationTokenSource ended)
    {
        byte[]? buffer = null;
        var writing = false;
        try
        {
            while (true)
            {
                _ = await from.ReadAsync(Memory<byte>.Empty, ended.Token);
                if (!from.CanRead)
                    return; // that read took a WebSocket's Close frame
                buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
                var read = await from.ReadAsync(buffer, ended.Token);
                if (read == 0)
                    return;
                received?.Invoke(read);
                writing = true;
                await to.WriteAsync(buffer.AsMemory(0, read), ended.Token);
                await to.FlushAsync(ended.Token);
                ArrayPool<byte>.Shared.Return(buffer);
                buffer = null;
                writing = false;
            }
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            // The other side finds out when its connection closes.
        }
        finally
        {
            if (buffer is not null)
                ArrayPool<byte>.Shared.Return(buffer);
            // A side that no longer reads may still have output under way, such as an exit code. The opposite copy delivers it and ends.
            if (!writing)
                await ended.CancelAsync();
        }
    }
}
