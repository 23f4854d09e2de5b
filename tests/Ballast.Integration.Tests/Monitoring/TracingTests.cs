using System.Diagnostics;
using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.LoadBalancer;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Integration.Tests.Monitoring;

public sealed class TracingTests : IDisposable
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";

    private readonly string _file = Path.GetTempFileName();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task One_trace_leads_from_the_balancer_to_etcd_and_only_privileged_clients_choose_theirs()
    {
        await using var collector = new OtlpCollector();
        var (endpoint, ca) = (await collector.StartAsync(), "");
        Configure($"endpoint: '{endpoint.Authority}', samplingRatePerMillion: 1000000");
        await using var etcd = await EtcdCluster.StartAsync();
        await using var server = await TestApiServer.StartAsync(etcd, options =>
        {
            ca = options.ClientCaFile;
            return options with { TracingConfigFile = _file };
        });
        var front = new LoadBalancerOptions
        {
            Bind = new(IPAddress.Loopback, 0),
            Backends = [new("127.0.0.1", server.Address.Port)],
            CertificateAuthority = ca,
            DrainTimeout = TimeSpan.Zero,
            TracingEndpoint = endpoint,
        };
        using var balancer = new ApiLoadBalancer(
            front,
            Prometheus.Metrics.NewCustomRegistry(),
            TimeProvider.System,
            NullLoggerFactory.Instance
        );
        using var stop = new CancellationTokenSource();
        var balancing = balancer.RunAsync(stop.Token);
        var admin = server.ClientFor("admin", "system:masters");
        admin.BaseAddress = new($"https://{balancer.Endpoint}");

        var map = new
        {
            apiVersion = "v1",
            kind = "ConfigMap",
            metadata = new { name = "traced" },
        };
        (await admin.PostAsJsonAsync(Maps, map, Cancel)).EnsureSuccessStatusCode();
        string[] ignored = [await ListAsync(server.ClientFor("tenant"), sampled: true), await ListAsync(admin, sampled: false)];
        var chosen = await ListAsync(admin, sampled: true);
        await stop.CancelAsync();
        await balancing;

        var trace = (await collector.FindAsync("balance connection")).Trace;
        var request = await collector.FindAsync("create configmaps", trace);
        Assert.Equal((await collector.FindAsync("accept connection", trace)).Id, request.Parent);
        Assert.Equal(request.Id, (await collector.FindAsync("authorization", trace)).Parent);
        Assert.Equal(request.Id, (await collector.FindAsync("etcdserverpb.KV/Txn", trace)).Parent);
        Assert.Equal(trace, (await collector.FindAsync("list configmaps", chosen)).LinkedTrace);
        Assert.DoesNotContain(collector.Spans, span => ignored.Contains(span.Trace));
    }

    [Theory]
    [InlineData("samplingRatePerMillion: 1000001", "is not between 0 and 1000000")]
    [InlineData("endpoint: 'https://collector:4317'", "is not HOST:PORT")]
    [InlineData("endpoint: collector", "is not HOST:PORT")]
    [InlineData("samplingRate: 1", "samplingRate")]
    public void A_wrong_file_is_refused(string fields, string sentence)
    {
        Configure(fields);
        var options = new ApiServer.Server.ApiServerOptions
        {
            EtcdServers = [],
            AdvertiseAddress = IPAddress.Loopback,
            TracingConfigFile = _file,
        };
        var refusal = Assert.Throws<UsageException>(() =>
            new ApiServer.Server.ApiServer(options, new(NullLoggerFactory.Instance, TimeProvider.System))
        );
        Assert.Contains(sentence, refusal.Message, StringComparison.Ordinal);
    }

    private void Configure(string fields) =>
        File.WriteAllText(_file, $"{{apiVersion: apiserver.config.k8s.io/v1, kind: TracingConfiguration, {fields}}}");

    /// <summary>Returns the trace that the client asked for.</summary>
    private static async Task<string> ListAsync(HttpClient client, bool sampled)
    {
        var trace = ActivityTraceId.CreateRandom().ToString();
        client.DefaultRequestHeaders.Clear();
        client.DefaultRequestHeaders.Add("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-{(sampled ? "01" : "00")}");
        using var answer = await client.GetAsync(Maps, Cancel);
        return trace;
    }
}
