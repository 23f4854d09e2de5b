using System.Collections.Frozen;
using System.Net;
using Ballast.ComponentBase.ClusterDns;
using Ballast.Proxy.Kernel;
using Prometheus;

namespace Ballast.Proxy.Dns;

/// <summary>CoreDNS's metrics, with the labels that kubeadm's Corefile gives them. Those that it lacks are kube-proxy's.</summary>
internal static class DnsMetrics
{
    private const string Server = "dns://:53";
    private const string Zone = ".";

    private static readonly FrozenDictionary<RecordType, string> Types = Upper<RecordType>();
    private static readonly FrozenDictionary<ResponseCode, string> Codes = Upper<ResponseCode>();
    private static readonly double[] Seconds = Histogram.ExponentialBuckets(0.00025, 2, 16);
    private static readonly double[] Bytes = [0, 100, 200, 300, 400, 511, 1023, 2047, 4095, 8291, 16e3, 32e3, 48e3, 64e3];

    private static readonly Counter Requests = Count("dns_requests", "DNS queries.", "server", "zone", "proto", "family", "type");
    private static readonly Counter Signed = Count("dns_do_requests", "DNS queries that ask for signatures.", "server", "zone");
    private static readonly Counter Responses = Count("dns_responses", "DNS responses.", "server", "zone", "rcode", "plugin");
    private static readonly Counter ByCode = Metrics.CreateCounter("kubeproxy_dns_responses_total", "DNS responses.", "rcode");
    private static readonly Histogram Duration = Measure("dns_request_duration_seconds", "Time to answer.", Seconds, "server", "zone");
    private static readonly Histogram RequestSize = Measure("dns_request_size_bytes", "Size of queries.", Bytes, "server", "zone", "proto");
    private static readonly Histogram ResponseSize = Measure(
        "dns_response_size_bytes",
        "Size of answers.",
        Bytes,
        "server",
        "zone",
        "proto"
    );
    private static readonly Histogram Resolvers = Measure(
        "proxy_request_duration_seconds",
        "How long a resolver takes to answer.",
        Seconds,
        "proxy_name",
        "to",
        "rcode"
    );
    private static readonly Counter Hits = Count("cache_hits", "Queries that the cache answered.", "server", "zones", "type");
    private static readonly Counter Evictions = Count("cache_evictions", "Entries that gave way to others.", "server", "zones", "type");
    private static readonly Gauge Entries = Metrics.CreateGauge(
        "coredns_cache_entries",
        "Entries in the cache.",
        "server",
        "zones",
        "type"
    );
    private static readonly Gauge Hosts = Metrics.CreateGauge("coredns_hosts_entries", "Addresses of static hosts.");

    public static Counter.Child CacheRequests { get; } =
        Count("cache_requests", "Queries that looked into the cache.", "server", "zones").WithLabels(Server, Zone);

    public static Counter.Child CacheMisses { get; } =
        Count("cache_misses", "Queries that the cache could not answer.", "server", "zones").WithLabels(Server, Zone);

    public static Counter HealthCheckFailures { get; } =
        Count("proxy_healthcheck_failures", "Probes that a resolver has failed.", "proxy_name", "to");

    public static Counter AllDown { get; } = Count("forward_healthcheck_broken", "Queries that found all their resolvers down.");

    public static Counter Rejects { get; } = Count("forward_max_concurrent_rejects", "Queries refused because too many were waiting.");

    public static Counter FailedReloads { get; } = Count("reload_failed", "DNS settings that could not be used.");

    public static Gauge SettingsInvalid { get; } =
        Metrics.CreateGauge("kubeproxy_dns_settings_invalid", "1 while the cluster's DNS settings cannot be used.");

    public static Gauge Loops { get; } =
        Metrics.CreateGauge("kubeproxy_dns_forwarding_loop", "1 while a resolver passes queries back to this node.", "to");

    public static Counter Rewrites { get; } = Metrics.CreateCounter("kubeproxy_dns_rewrites_total", "Names that were rewritten.");

    public static Counter Dropped { get; } =
        Metrics.CreateCounter("kubeproxy_dns_dropped_total", "Queries and connections beyond a client's share.");

    public static Counter.Child CacheHits(string type) => Hits.WithLabels(Server, Zone, type);

    public static Counter.Child CacheEvictions(string type) => Evictions.WithLabels(Server, Zone, type);

    public static Gauge.Child CacheEntries(string type) => Entries.WithLabels(Server, Zone, type);

    public static void Configured(DnsSettings settings)
    {
        Hosts.Set(settings.Hosts.Sum(host => host.Value.Count));
        foreach (var resolver in Loops.GetAllLabelValues().ToList())
            Loops.RemoveLabelled(resolver);
    }

    public static void Forwarded(IPEndPoint to, ResponseCode code, TimeSpan took) =>
        Resolvers.WithLabels("forward", $"{to}", NameOf(code)).Observe(took.TotalSeconds);

    /// <param name="query">Null if it was malformed.</param>
    public static void Served(Asker client, DnsQuery? query, DnsAnswer answer, int size, TimeSpan took)
    {
        var protocol = client.OverTcp ? "tcp" : "udp";
        var family = IPFamily.V4.Has(client.Address) ? "1" : "2";
        Requests.WithLabels(Server, Zone, protocol, family, Types.GetValueOrDefault(query?.Question.Type ?? 0, "other")).Inc();
        if (query is { Question.DnssecOk: true })
            Signed.WithLabels(Server, Zone).Inc();
        RequestSize.WithLabels(Server, Zone, protocol).Observe(query?.Message.Length ?? 0);
        ResponseSize.WithLabels(Server, Zone, protocol).Observe(size);
        Duration.WithLabels(Server, Zone).Observe(took.TotalSeconds);
        Responses.WithLabels(Server, Zone, NameOf(answer.Code), answer.Source).Inc();
        ByCode.WithLabels(NameOf(answer.Code)).Inc();
    }

    private static string NameOf(ResponseCode code) => Codes.GetValueOrDefault(code) ?? $"{code:D}";

    private static FrozenDictionary<T, string> Upper<T>()
        where T : struct, Enum => Enum.GetValues<T>().ToFrozenDictionary(value => value, value => $"{value}".ToUpperInvariant());

    private static Counter Count(string name, string help, params string[] labels) =>
        Metrics.CreateCounter($"coredns_{name}_total", help, labels);

    private static Histogram Measure(string name, string help, double[] buckets, params string[] labels) =>
        Metrics.CreateHistogram($"coredns_{name}", help, labels, new() { Buckets = buckets });
}
