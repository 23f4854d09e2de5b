using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Http;

namespace Ballast.Client.Nodes;

/// <summary>
/// Asks kubelets with the client certificate of a kubeconfig. Like an API server by default, it accepts their self-signed certificates,
/// so it sends no token. Each question names the node that it is meant for, because an address may have passed to another.
/// </summary>
public sealed class KubeletClient(string kubeconfig, TimeProvider time) : IKubelets, IDisposable
{
    public static readonly TimeSpan IndirectProbeTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(9);
    private static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(30);

    // HTTP/1.1: while one request waits for a retransmission, the next tries a connection of its own.
    private readonly Lazy<HttpClient> _http = new(() => CreateClient(kubeconfig, Timeout, time));
    private readonly Lazy<HttpClient> _patient = new(() => CreateClient(kubeconfig, LongTimeout, time));

    public Task<bool> ProbeAsync(KubeletAddress node, TimeSpan timeout, CancellationToken cancel) =>
        HostProbe.ReachesAsync([node.Endpoint], timeout, time, cancel);

    public Task<bool?> ReachesAsync(KubeletAddress prober, KubeletAddress node, CancellationToken cancel) =>
        AskAsync<bool>(prober, $"reach?node={Uri.EscapeDataString($"{node}")}", cancel);

    public async Task<ServingPods?> ServingPodsAsync(KubeletAddress node, CancellationToken cancel) =>
        await SendAsync<HashSet<string>>(_patient, node, "pods", cancel) switch
        {
            (_, { } uids) => new(uids),
            (HttpStatusCode.Forbidden, _) => new(Uids: null),
            _ => null,
        };

    public Task<bool?> RequestPermitAsync(KubeletAddress peer, CancellationToken cancel) => AskAsync<bool>(peer, "vouch", cancel);

    public Task<TimeSpan?> SinceGrantedAsync(KubeletAddress peer, string node, bool withdraw, CancellationToken cancel) =>
        AskAsync<TimeSpan>(peer, $"{(withdraw ? "withdraw" : "vouched")}?node={Uri.EscapeDataString(node)}", cancel);

    public void Dispose()
    {
        foreach (var http in new[] { _http, _patient }.Where(http => http.IsValueCreated))
            http.Value.Dispose();
    }

    private static HttpClient CreateClient(string kubeconfig, TimeSpan timeout, TimeProvider time) =>
        new(new CertificateRotationHandler(new(kubeconfig), certificate => Connect(certificate, timeout), time))
        {
            Timeout = timeout,
            MaxResponseContentBufferSize = 256 << 10, // the uids of 6,000 pods
        };

    private static SocketsHttpHandler Connect(X509Certificate2? certificate, TimeSpan timeout) =>
        new HttpTransport
        {
            Trust = ServerTrust.Any,
            ClientCertificate = certificate is null ? null : () => certificate,
            ConnectTimeout = timeout,
        }.CreateHandler();

    private async Task<T?> AskAsync<T>(KubeletAddress kubelet, string question, CancellationToken cancel)
        where T : struct => (await SendAsync<T?>(_http, kubelet, question, cancel)).Answer;

    private static async Task<(HttpStatusCode? Code, T? Answer)> SendAsync<T>(
        Lazy<HttpClient> http,
        KubeletAddress kubelet,
        string question,
        CancellationToken cancel
    )
    {
        try
        {
            var url = new Uri($"https://{kubelet.Endpoint}/peer/{Uri.EscapeDataString(kubelet.Node)}/{question}");
            using var response = await http.Value.PostAsync(url, null, cancel);
            var body = await response.Content.ReadAsStringAsync(cancel);
            return (response.StatusCode, response.IsSuccessStatusCode ? JsonCodec.Default.Deserialize<T>(body) : default);
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or InvalidOperationException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return default;
        }
    }
}
