using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Status;

/// <summary>Asks one component whether it is ready, without credentials, as its kubelet and the load balancers do.</summary>
internal sealed record ReadinessProbe(Uri Url)
{
    private const int MostBytes = 4 << 20;
    private const int MostChecks = 3;

    /// <summary>The kernel of a live host accepts at once, however busy the process is.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Only an API server has a certificate of the cluster's CA.</summary>
    public HttpTransport Transport { get; init; } = new() { Trust = ServerTrust.Any };

    /// <summary>The path of the network namespace from which it is asked; null for this process's.</summary>
    public string? NetworkNamespace { get; init; }

    /// <summary>A server tells only an administrator why a check fails.</summary>
    public Func<X509Certificate2>? Administrator { get; init; }

    /// <summary>What its log says, for a component that does not listen; null if nothing.</summary>
    public Func<string?> LastWords { get; init; } = () => null;

    /// <returns>Why it is not ready; null if it has answered that it is.</returns>
    public async Task<string?> RunAsync(TimeProvider time, CancellationToken cancel)
    {
        var (code, text) = await GetAsync(Url, Transport, time, cancel);
        if (code is null or HttpStatusCode.OK)
            return code is null ? text : null;
        var failed = text.Split('\n')
            .Where(line => line.StartsWith("[-]", StringComparison.Ordinal))
            .Select(line => line[3..].Split(' ')[0]);
        var reasons = await Task.WhenAll(failed.Take(MostChecks).Select(check => ReasonAsync(check, time, cancel)));
        return reasons.Length > 0 ? string.Join("; ", reasons)
            : code < HttpStatusCode.InternalServerError ? $"{Url.AbsolutePath} answers {(int)code} {code}"
            : $"{Url.AbsolutePath} answers {(int)code}: {text.Trim()}";
    }

    /// <summary>The samples of one of its metrics. None if it does not tell them: that it is not ready is reported already.</summary>
    public async Task<List<MetricSample>> ScrapeAsync(string metric, TimeProvider time, CancellationToken cancel)
    {
        var (code, text) = await GetAsync(new(Url, "/metrics"), Transport with { ClientCertificate = Administrator }, time, cancel);
        return code == HttpStatusCode.OK ? await MetricSample.ReadAsync(new StringReader(text), [metric], cancel) : [];
    }

    private async Task<string> ReasonAsync(string check, TimeProvider time, CancellationToken cancel)
    {
        const string Prefix = "internal server error: ";
        var (_, text) = Administrator is null
            ? (null, "")
            : await GetAsync(new($"{Url}/{check}"), Transport with { ClientCertificate = Administrator }, time, cancel);
        return $"its check {check} fails" + (text.StartsWith(Prefix, StringComparison.Ordinal) ? $": {text[Prefix.Length..].Trim()}" : "");
    }

    /// <returns>The response, or no code and why there is none.</returns>
    private async Task<(HttpStatusCode? Code, string Text)> GetAsync(
        Uri url,
        HttpTransport transport,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        using var http = (transport with { Connect = ConnectAsync }).CreateClient(Probe.ClientTimeout);
        http.MaxResponseContentBufferSize = MostBytes;
        try
        {
            using var response = await Probe.RunAsync(token => http.GetAsync(url, token), time, cancel);
            return (response.StatusCode, await response.Content.ReadAsStringAsync(cancel));
        }
        catch (HttpRequestException refused)
            when (refused.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            return (null, LastWords() is { Length: > 0 } words ? $"it does not listen, and has exited with: {words}" : refused.Message);
        }
        catch (Exception unavailable) when (unavailable is HttpRequestException or TimeoutException)
        {
            return (
                null,
                unavailable is TimeoutException or { InnerException: SocketException { SocketErrorCode: SocketError.TimedOut } }
                    ? $"{url.Authority} does not answer in time"
                    : unavailable.ApiMessage
            );
        }
    }

    private ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var dialer = new Dialer { AcknowledgeWithin = ConnectTimeout };
        if (NetworkNamespace is not null)
            dialer = dialer with { OpenSocket = family => NamespacedSocket.Open(NetworkNamespace, family, SocketType.Stream) };
        return dialer.ConnectAsync(context, cancel);
    }
}
