using System.Globalization;
using System.Net.Sockets;
using Ballast.ComponentBase.Http;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Processes;
using k8s.Models;

namespace Ballast.Kubelet.Probes;

/// <summary>Runs one probe once.</summary>
internal interface IProbeRunner
{
    /// <summary>Null if the probe passed, else what went wrong, worded for the Unhealthy event.</summary>
    /// <exception cref="RuntimeException">It could not be run: the runtime is down, or the port has no such name.</exception>
    Task<string?> RunAsync(V1Probe probe, ProbeTarget target, CancellationToken cancel);
}

/// <param name="Host">The pod's address.</param>
internal sealed record ProbeTarget(IRuntime Runtime, string ContainerId, V1Container Container, string Host)
{
    public bool IsOwnComponent => OwnComponents.IsOne(Container.Image);
}

/// <summary>
/// Probes as upstream defines them: http and https (any certificate will do), tcp, grpc health, and a command in the container.
/// </summary>
internal sealed class ProbeRunner : IProbeRunner, IDisposable
{
    private const int MaxBody = 10 * 1024;
    private const int MostRedirects = 10;

    private static readonly Dictionary<string, string> DefaultHeaders = new(StringComparer.OrdinalIgnoreCase)
    {
        ["User-Agent"] = "kube-probe/1.36",
        ["Accept"] = "*/*",
    };

    // A probe asks whether the pod answers, not who it is. Each opens a new connection, to verify that new clients are served.
    private readonly HttpMessageInvoker _http = new(
        new HttpTransport { Trust = ServerTrust.Any, ConnectionLifetime = TimeSpan.Zero }.CreateHandler()
    );

    // A handshake costs ten times what the answer does. Ballast's own components hang or die with all their connections.
    private readonly HttpMessageInvoker _kept = new(KeepingHandler());

    public async Task<string?> RunAsync(V1Probe probe, ProbeTarget target, CancellationToken cancel)
    {
        var seconds = Math.Max(1, probe.TimeoutSeconds ?? 1);
        if (probe.Exec is { } exec)
            return await ExecAsync(exec, target, TimeSpan.FromSeconds(seconds), cancel);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(TimeSpan.FromSeconds(seconds));
        try
        {
            if (probe.HttpGet is { } http)
                return await HttpAsync(http, target, limit.Token);
            if (probe.TcpSocket is { } tcp)
                return await TcpAsync(Host(tcp.Host, target), PortOf(tcp.Port, target), limit.Token);
            if (probe.Grpc is { } grpc)
                return await GrpcHealth.CheckAsync(target.Host, grpc.Port, grpc.Service ?? "", limit.Token);
            return "missing probe handler";
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            // A response that breaks off, or a host that is not valid.
            return e.Message;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return probe.HttpGet is { } http
                ? $"Get \"{UrlOf(http, target)}\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
                : "context deadline exceeded";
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

    /// <summary>The URL that an HTTP action requests.</summary>
    /// <exception cref="RuntimeException">The port's name is not one of the container's.</exception>
    public static Uri UrlOf(V1HTTPGetAction action, ProbeTarget target)
    {
        var scheme = action.Scheme?.ToUpperInvariant() == "HTTPS" ? "https" : "http";
        var host = Host(action.Host, target);
        if (host.Contains(':', StringComparison.Ordinal))
            host = $"[{host}]";
        var path = action.Path is ['/', ..] ? action.Path : $"/{action.Path}";
        return new Uri($"{scheme}://{host}:{PortOf(action.Port, target)}{path}");
    }

    private static string Host(string? given, ProbeTarget target) => string.IsNullOrEmpty(given) ? target.Host : given;

    private static int PortOf(IntOrString port, ProbeTarget target)
    {
        if (int.TryParse(port.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return number;
        return target.Container.Ports?.FirstOrDefault(p => p.Name == port.Value)?.ContainerPort
            ?? throw new RuntimeException($"couldn't find port: {port.Value} in container {target.Container.Name}");
    }

    private async Task<string?> HttpAsync(V1HTTPGetAction action, ProbeTarget target, CancellationToken cancel)
    {
        var url = UrlOf(action, target);
        try
        {
            for (var redirects = 0; redirects < MostRedirects; redirects++)
            {
                using var request = Request(action, url);
                using var response = await (target.IsOwnComponent ? _kept : _http).SendAsync(request, cancel);
                await ReadSomeAsync(response, cancel);
                if (LocalRedirect(response, url) is not { } next)
                    return (int)response.StatusCode is >= 200 and < 400
                        ? null
                        : $"HTTP probe failed with statuscode: {(int)response.StatusCode}";
                url = next;
            }
            return $"Get \"{url}\": stopped after {MostRedirects} redirects";
        }
        catch (HttpRequestException e)
        {
            return $"Get \"{url}\": {Reason(e)}";
        }
    }

    /// <summary>The pod's headers replace the defaults of their names. An empty one leaves that default out.</summary>
    private static HttpRequestMessage Request(V1HTTPGetAction action, Uri url)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url);
        var given = action.HttpHeaders ?? [];
        foreach (var header in given.Where(h => !string.IsNullOrEmpty(h.Value) || !DefaultHeaders.ContainsKey(h.Name)))
        {
            if (header.Name.Equals("Host", StringComparison.OrdinalIgnoreCase))
                request.Headers.Host = header.Value;
            else
                request.Headers.TryAddWithoutValidation(header.Name, header.Value);
        }
        foreach (var (name, value) in DefaultHeaders.ExceptBy(given.Select(h => h.Name), h => h.Key, StringComparer.OrdinalIgnoreCase))
            request.Headers.Add(name, value);
        return request;
    }

    /// <summary>As upstream, a redirect to another host is not followed, and counts as a success.</summary>
    private static Uri? LocalRedirect(HttpResponseMessage response, Uri from) =>
        (int)response.StatusCode is 301 or 302 or 303 or 307 or 308
        && response.Headers.Location is { } location
        && Uri.TryCreate(from, location, out var to)
        && to.Scheme is "http" or "https"
        && to.Host == from.Host
            ? to
            : null;

    private static async Task ReadSomeAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancel);
        await body.ReadAtLeastAsync(new byte[MaxBody], MaxBody, throwOnEndOfStream: false, cancel);
    }

    private static async Task<string?> TcpAsync(string host, int port, CancellationToken cancel)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(host, port, cancel);
            return null;
        }
        catch (SocketException e)
        {
            return $"dial tcp {host}:{port}: connect: {e.Message}";
        }
    }

    private static async Task<string?> ExecAsync(V1ExecAction action, ProbeTarget target, TimeSpan timeout, CancellationToken cancel)
    {
        try
        {
            var result = await target.Runtime.ExecAsync(target.ContainerId, [.. action.Command ?? []], timeout, cancel);
            return result.ExitCode == 0 ? null : result.Output[..Math.Min(result.Output.Length, MaxBody)].Trim();
        }
        catch (RuntimeException e) when (!e.IsOutage)
        {
            return e.Message;
        }
    }

    private static string Reason(HttpRequestException e) =>
        e.InnerException is SocketException socket ? $"dial tcp: connect: {socket.Message}" : e.InnerException?.Message ?? e.Message;
}
