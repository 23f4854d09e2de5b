using System.Net.Sockets;
using System.Text;
using Ballast.ComponentBase.Http;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Serving;
using k8s.Models;

namespace Ballast.Kubelet.Probes;

/// <summary>Runs one probe once.</summary>
internal interface IProbeRunner
{
    /// <summary>Null if the probe passed, else what went wrong, worded for the Unhealthy event.</summary>
    /// <exception cref="RuntimeException">It could not be run: the runtime is down, or there is no such command or port.</exception>
    /// <exception cref="IOException">The answer broke off.</exception>
    Task<string?> RunAsync(V1Probe probe, ProbeTarget target, CancellationToken cancel);

    /// <summary>Makes the request of a hook. Null if it was answered, with whichever status.</summary>
    /// <exception cref="RuntimeException">There is no such port.</exception>
    Task<string?> CallAsync(V1HTTPGetAction hook, ProbeTarget target, CancellationToken cancel);
}

/// <summary>
/// Probes as upstream defines them: http and https (any certificate will do), tcp, grpc health, and a command in the container.
/// </summary>
internal sealed class ProbeRunner : IProbeRunner, IDisposable
{
    private const int MaxBody = 10 * 1024;

    // A probe asks whether the pod answers, not who it is. Each opens a new connection, to verify that new clients are served.
    private readonly HttpMessageInvoker _http = new(
        new HttpTransport { Trust = ServerTrust.Any, ConnectionLifetime = TimeSpan.Zero }.CreateHandler()
    );

    // A handshake costs ten times what the answer does. Ballast's own components hang or die with all their connections.
    private readonly HttpMessageInvoker _kept = new(KeepingHandler());

    public async Task<string?> RunAsync(V1Probe probe, ProbeTarget target, CancellationToken cancel)
    {
        var timeout = PodExtensions.Seconds(probe.TimeoutSeconds ?? 1);
        return probe switch
        {
            { Exec: { } exec } => await ExecAsync(exec, target, timeout, cancel),
            { HttpGet: { } http } => await HttpAsync(new(http, target, "probe"), target, timeout, cancel),
            { TcpSocket: { } tcp } => await TcpAsync(target.HostOr(tcp.Host), target.PortOf(tcp.Port), timeout, cancel),
            { Grpc: { } grpc } => await GrpcHealth.CheckAsync(GoText.HostPort(target.Host, grpc.Port), grpc.Service ?? "", timeout, cancel),
            _ => throw new RuntimeException("missing probe handler"),
        };
    }

    public async Task<string?> CallAsync(V1HTTPGetAction hook, ProbeTarget target, CancellationToken cancel)
    {
        var action = new HttpAction(hook, target, "lifecycle");
        var failure = await TryAsync(action);
        if (failure?.EndsWith(HttpAction.PlainAnswer, StringComparison.Ordinal) != true)
            return failure;
        // Before 1.26 a hook's scheme was ignored, so pods may have the wrong one.
        var harmless = hook.HttpHeaders?.Where(h => !h.Name.Equals("Authorization", StringComparison.OrdinalIgnoreCase)).ToList();
        if (await TryAsync(new(hook with { Scheme = "HTTP", HttpHeaders = harmless }, target, "lifecycle")) is not null)
            return failure;
        KubeletMetrics.HookFallbacks.Inc();
        target.Warn?.Invoke($"request to HTTPS lifecycle hook {action.Address} got HTTP response, retry with HTTP succeeded");
        return null;

        async Task<string?> TryAsync(HttpAction request)
        {
            try
            {
                using var response = await request.SendAsync(_http, cancel);
                // A hook may go on working while it writes its answer. How that ends does not matter.
                await ((Task)ReadSomeAsync(response, cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancel.ThrowIfCancellationRequested();
                return null;
            }
            catch (HttpRequestException e)
            {
                return e.Message;
            }
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _kept.Dispose();
    }

    private static SocketsHttpHandler KeepingHandler()
    {
        var handler = new HttpTransport { Trust = ServerTrust.Any, ConnectionLifetime = TimeSpan.FromMinutes(2) }.CreateHandler();
        handler.MaxResponseDrainSize = 0; // The rest of etcd's metrics is not worth a connection.
        return handler;
    }

    private async Task<string?> HttpAsync(HttpAction action, ProbeTarget target, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        var hasHeaders = false;
        try
        {
            using var response = await action.SendAsync(target.IsOwnComponent ? _kept : _http, limit.Token);
            hasHeaders = true;
            var status = (int)response.StatusCode;
            var body = await ReadSomeAsync(response, limit.Token);
            if (status is >= 300 and < 400)
                target.Warn?.Invoke($"Probe terminated redirects, Response body: {Encoding.UTF8.GetString(body.Span)}");
            return status is >= 200 and < 400 ? null : $"HTTP probe failed with statuscode: {status}";
        }
        catch (HttpRequestException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException e) when (!cancel.IsCancellationRequested)
        {
            return hasHeaders && !target.IsOwnComponent
                ? throw new IOException("context deadline exceeded (Client.Timeout or context cancellation while reading body)", e)
                : $"Get \"{action.Url}\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)";
        }
    }

    private static async Task<ReadOnlyMemory<byte>> ReadSomeAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancel);
        var bytes = new byte[MaxBody];
        return bytes.AsMemory(0, await body.ReadAtLeastAsync(bytes, MaxBody, throwOnEndOfStream: false, cancel));
    }

    private static async Task<string?> TcpAsync(string host, int port, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(host, port, limit.Token);
            return null;
        }
        catch (SocketException e)
        {
            return GoText.DialError(GoText.HostPort(host, port), e);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return $"dial tcp {GoText.HostPort(host, port)}: i/o timeout";
        }
    }

    private static async Task<string?> ExecAsync(V1ExecAction action, ProbeTarget target, TimeSpan timeout, CancellationToken cancel)
    {
        try
        {
            var command = Expansion.OfProbe(action.Command ?? [], target.Container);
            var result = await target.Runtime.ExecAsync(target.ContainerId, command, timeout, cancel);
            return result.ExitCode == 0 ? null : result.Output[..Math.Min(result.Output.Length, MaxBody)];
        }
        catch (RuntimeException e) when (e.IsCommandTimeout)
        {
            return e.Message;
        }
    }
}
