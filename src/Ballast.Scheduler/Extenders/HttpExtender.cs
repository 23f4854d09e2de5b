using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Http;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Extenders;

/// <summary>A process that has a say in scheduling over HTTP, as its configuration describes it. Thread-safe.</summary>
internal sealed class HttpExtender : IDisposable
{
    /// <summary>Used as the plugin name for pods that an extender rejected.</summary>
    public const string PluginName = "Extender";

    private const int MaxAnswerBytes = 64 << 20;
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    private static readonly JsonCodec AnyCase = new(new() { PropertyNameCaseInsensitive = true });

    private readonly ExtenderConfiguration _configuration;
    private readonly HashSet<string> _managed;
    private readonly HttpClient _http;

    /// <exception cref="UsageException">A certificate or key cannot be read.</exception>
    public HttpExtender(ExtenderConfiguration configuration, HttpMessageHandler? transport = null)
    {
        _configuration = configuration;
        _managed = [.. configuration.ManagedResources.Select(r => r.Name)];
        _http = new HttpClient(transport ?? CheckedTransport(configuration))
        {
            Timeout = configuration.HttpTimeout == TimeSpan.Zero ? DefaultTimeout : configuration.HttpTimeout,
            MaxResponseContentBufferSize = MaxAnswerBytes,
        };
    }

    public string Name => _configuration.UrlPrefix;

    public bool IsIgnorable => _configuration.Ignorable;

    public bool Filters => _configuration.FilterVerb.Length > 0;

    public bool Prioritizes => _configuration.PrioritizeVerb.Length > 0;

    public bool Binds => _configuration.BindVerb.Length > 0;

    public bool Preempts => _configuration.PreemptVerb.Length > 0;

    /// <summary>An extender that manages resources is asked only about pods that want one of them.</summary>
    public bool IsInterested(PodInfo pod)
    {
        if (_managed.Count == 0)
            return true;
        foreach (var container in (pod.Pod.Spec.InitContainers ?? []).Concat(pod.Pod.Spec.Containers ?? []))
            if (Wants(container.Resources?.Requests) || Wants(container.Resources?.Limits))
                return true;
        return false;

        bool Wants(IDictionary<string, ResourceQuantity>? list) => list?.Keys.Any(_managed.Contains) == true;
    }

    /// <summary>The nodes of <paramref name="nodes"/> that fit; why the others do not is added to <paramref name="refusals"/>.</summary>
    /// <exception cref="ExtenderException">It failed.</exception>
    public async Task<List<NodeInfo>> FilterAsync(
        PodInfo pod,
        IReadOnlyList<NodeInfo> nodes,
        NodeStatuses refusals,
        CancellationToken cancel
    )
    {
        var result = await SendAsync<ExtenderArgs, ExtenderFilterResult>(_configuration.FilterVerb, ArgsOf(pod, nodes), cancel);
        if (!string.IsNullOrEmpty(result.Error))
            throw new ExtenderException(result.Error);
        var byName = nodes.ToDictionary(n => n.Name);
        var names =
            _configuration.NodeCacheCapable && result.NodeNames is not null
                ? result.NodeNames
                : (result.Nodes?.Items ?? []).Select(n => n.Metadata?.Name ?? "");
        var passed = new List<NodeInfo>();
        foreach (var name in names)
            passed.Add(
                byName.GetValueOrDefault(name)
                    ?? throw new ExtenderException(
                        $"extender \"{Name}\" claims a filtered node \"{name}\" which is not found in the input node list"
                    )
            );
        foreach (var (name, why) in result.FailedNodes ?? new Dictionary<string, string>())
            if (byName.TryGetValue(name, out var node))
                refusals.Set(node, Status.Unschedulable(PluginName, why));
        foreach (var (name, why) in result.FailedAndUnresolvableNodes ?? new Dictionary<string, string>())
            if (byName.TryGetValue(name, out var node))
                refusals.Set(node, Status.Unresolvable(PluginName, why));
        return passed;
    }

    /// <summary>Adds its weighted scores to <paramref name="scores"/>.</summary>
    /// <exception cref="ExtenderException">It failed.</exception>
    public async Task PrioritizeAsync(PodInfo pod, IReadOnlyList<NodeInfo> nodes, long[] scores, CancellationToken cancel)
    {
        const int Scale = 10; // an extender's scores go to 10, ours to 100
        var priorities = await SendAsync<ExtenderArgs, IReadOnlyList<HostPriority>>(
            _configuration.PrioritizeVerb,
            ArgsOf(pod, nodes),
            cancel
        );
        var byName = priorities.GroupBy(p => p.Host).ToDictionary(p => p.Key, p => p.Sum(h => h.Score));
        for (var i = 0; i < nodes.Count; i++)
            Interlocked.Add(ref scores[i], byName.GetValueOrDefault(nodes[i].Name) * _configuration.Weight * Scale);
    }

    /// <exception cref="ExtenderException">It failed, or did not answer: then the pod may be bound.</exception>
    public async Task BindAsync(PodInfo pod, string nodeName, CancellationToken cancel)
    {
        var args = new ExtenderBindingArgs(pod.Key.Name, pod.Namespace, pod.Uid, nodeName);
        var result = await SendAsync<ExtenderBindingArgs, ExtenderBindingResult>(_configuration.BindVerb, args, cancel);
        if (!string.IsNullOrEmpty(result.Error))
            throw new ExtenderException(result.Error);
    }

    /// <summary>The nodes where preemption may continue, with the victims' uids and the budgets they violate.</summary>
    /// <exception cref="ExtenderException">It failed.</exception>
    public async Task<IReadOnlyDictionary<string, MetaVictims>> PreemptAsync(
        PodInfo pod,
        IReadOnlyDictionary<string, Victims> victims,
        CancellationToken cancel
    )
    {
        var args = _configuration.NodeCacheCapable
            ? new ExtenderPreemptionArgs(
                pod.Pod,
                null,
                victims.ToDictionary(
                    v => v.Key,
                    v => new MetaVictims([.. v.Value.Pods.Select(p => new MetaPod(p.Metadata.Uid))], v.Value.PdbViolations)
                )
            )
            : new ExtenderPreemptionArgs(pod.Pod, victims, null);
        var result = await SendAsync<ExtenderPreemptionArgs, ExtenderPreemptionResult>(_configuration.PreemptVerb, args, cancel);
        return result.NodeNameToMetaVictims ?? new Dictionary<string, MetaVictims>();
    }

    public void Dispose() => _http.Dispose();

    private ExtenderArgs ArgsOf(PodInfo pod, IReadOnlyList<NodeInfo> nodes) =>
        _configuration.NodeCacheCapable
            ? new(pod.Pod, null, [.. nodes.Select(n => n.Name)])
            : new(pod.Pod, new V1NodeList { Items = [.. nodes.Select(n => n.Node!)] }, null);

    private async Task<T> SendAsync<TArgs, T>(string verb, TArgs args, CancellationToken cancel)
    {
        var url = $"{_configuration.UrlPrefix.TrimEnd('/')}/{verb}";
        try
        {
            using var content = new StringContent(JsonCodec.Api.Serialize(args), Encoding.UTF8, "application/json");
            using var response = await _http.PostAsync(new Uri(url), content, cancel);
            if (response.StatusCode != HttpStatusCode.OK)
                throw new ExtenderException($"failed {verb} with extender at URL {url}, code {(int)response.StatusCode}");
            return await response.Content.ReadFromJsonAsync(AnyCase.TypeInfo<T>(), cancel)
                ?? throw new ExtenderException($"extender at URL {url} answered with nothing");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException or NotSupportedException)
        {
            throw new ExtenderException($"extender at URL {url}: {e.Message}", e);
        }
        catch (OperationCanceledException e) when (!cancel.IsCancellationRequested)
        {
            throw new ExtenderException($"extender at URL {url} did not answer within {_http.Timeout.TotalSeconds} s", e);
        }
    }

    private static SocketsHttpHandler CheckedTransport(ExtenderConfiguration configuration)
    {
        try
        {
            return Transport(configuration);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UsageException($"tlsConfig of extender {configuration.UrlPrefix}: {e.Message}");
        }
    }

    private static SocketsHttpHandler Transport(ExtenderConfiguration configuration)
    {
        var tls = configuration.TlsConfig ?? new ExtenderTlsConfiguration();
        byte[] Read(byte[] data, string file) =>
            data.Length > 0 ? data
            : file.Length > 0 ? File.ReadAllBytes(file)
            : [];
        var ca = Read(tls.CaData, tls.CaFile);
        var certificate = Read(tls.CertData, tls.CertFile);
        var key = Read(tls.KeyData, tls.KeyFile);
        var own =
            certificate.Length == 0
                ? null
                : X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(certificate), Encoding.UTF8.GetString(key));
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(Encoding.UTF8.GetString(ca));
        var sockets = new HttpTransport
        {
            // Upstream trusts any server if HTTPS is on and no CA is given.
            Trust =
                tls.Insecure || (configuration.EnableHTTPS && ca.Length == 0) ? ServerTrust.Any
                : ca.Length > 0 ? ServerTrust.Of(authorities)
                : ServerTrust.PublicAuthorities,
            ServerName = tls.ServerName.Length > 0 ? tls.ServerName : null,
            ClientCertificate = own is null ? null : () => own,
            Proxy = ProxyRules.OfEnvironment,
            ConnectionLifetime = TimeSpan.FromMinutes(5),
        }.CreateHandler();
        sockets.AllowAutoRedirect = true;
        return sockets;
    }
}
