using System.Diagnostics;
using System.Net;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

namespace Ballast.ApiServer.Tests.Performance;

/// <summary>It measures latency, so it needs a quiet machine.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Alone))]
public sealed class ListFloodTests(ITestOutputHelper output)
{
    private const string ConfigMaps = "/api/v1/namespaces/default/configmaps";
    private const string Leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

    [Fact]
    public async Task A_thousand_clients_that_list_100_MB_delay_neither_an_administrator_nor_heartbeats()
    {
        var cancel = TestContext.Current.CancellationToken;
        await using var etcd = await EtcdCluster.StartAsync();
        await using var server = await TestApiServer.StartAsync(etcd, options => options with { AuthorizationModes = ["AlwaysAllow"] });
        var configMap = $$"""{"metadata":{"generateName":"c"},"data":{"k":"{{new string('x', 500_000)}}"} }""";
        for (var i = 0; i < 200; i++)
            Assert.Equal(HttpStatusCode.Created, (await server.SendAsync(HttpMethod.Post, ConfigMaps, configMap)).Code);
        var (admin, node) = (server.ClientFor("kubernetes-admin"), server.ClientFor("system:node:a", "system:nodes"));
        var greedy = Enumerable.Range(0, 20).Select(i => server.ClientFor($"greedy-{i}")).ToList();
        await Task.WhenAll(greedy.Select(client => client.GetStringAsync("/version", cancel)).Append(ProbeAsync()));
        var (before, peak, probes) = (Environment.WorkingSet, 0L, new List<double>());

        var flood = Task.WhenAll(Enumerable.Range(0, 1000).Select(i => ListAsync(greedy[i % greedy.Count])));
        while (!flood.IsCompleted)
        {
            var started = Stopwatch.GetTimestamp();
            await ProbeAsync();
            probes.Add(Stopwatch.GetElapsedTime(started).TotalSeconds);
            peak = Math.Max(peak, Environment.WorkingSet);
            await Task.Delay(100, cancel);
        }

        probes.Sort();
        output.WriteLine($"median {probes[probes.Count / 2]:F3} s, slowest {probes[^1]:F3} s, {(peak - before) >> 20} MiB more memory");
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.TooManyRequests], (await flood).Distinct().Order());
        Assert.InRange(peak, 0, before + (1L << 30));
        Assert.InRange(probes[^1], 0, 1);

        Task ProbeAsync() => Task.WhenAll(admin.GetStringAsync("/api/v1/namespaces", cancel), RenewAsync());

        async Task RenewAsync()
        {
            using var lease = new StringContent(
                $"metadata: {{name: a}}\nspec: {{holderIdentity: h{Guid.NewGuid()}}}",
                null,
                "application/apply-patch+yaml"
            );
            (await node.PatchAsync(Leases + "/a?fieldManager=kubelet", lease, cancel)).EnsureSuccessStatusCode();
        }

        async Task<HttpStatusCode> ListAsync(HttpClient client)
        {
            using var answer = await client.GetAsync(ConfigMaps, HttpCompletionOption.ResponseHeadersRead, cancel);
            await answer.Content.CopyToAsync(Stream.Null, cancel);
            return answer.StatusCode;
        }
    }
}
