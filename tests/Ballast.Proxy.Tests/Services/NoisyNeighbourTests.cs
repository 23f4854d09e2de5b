using System.Diagnostics;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Proxy.Tests.Services;

[Trait("Category", "Long")]
public sealed class NoisyNeighbourTests(Lab lab, ITestOutputHelper output) : LabTest(lab)
{
    /// <summary>Prints how long a change takes that comes right after a change of a Service with 5,000 endpoints.</summary>
    [Theory]
    [InlineData("ClientIP", 1)]
    [InlineData("None", 40)]
    public async Task One_change_while_a_large_Service_keeps_changing(string affinity, int ports)
    {
        const string probe = "10.96.200.1:80";
        await Lab.StopAsync();
        await Api.PutAsync<V1Service>("large", "spec: {clusterIP: None}");
        for (var slice = 0; slice < 50; slice++)
            await SliceAsync(slice, 100);
        await Api.PutAsync<V1Service>("probe", "spec: {clusterIP: 10.96.200.1, ports: [{port: 80}]}");
        await Api.EndpointsAsync("probe", C);
        Lab.Start(nodes: 1);
        await Lab["a"].GetsAsync(probe, "c");

        var listed = string.Join(',', Enumerable.Range(1, ports).Select(port => $"{{port: {port}}}"));
        await Api.PutAsync<V1Service>("large", $"spec: {{clusterIP: 10.96.200.2, sessionAffinity: {affinity}, ports: [{listed}]}}");
        var changes = new List<double>();
        for (var i = 0; i < 40; i++)
        {
            await SliceAsync(0, 99 - i);
            var (endpoint, server) = i % 2 == 0 ? (B, 'b') : (A, 'a');
            var watch = Stopwatch.StartNew();
            await Api.EndpointsAsync("probe", endpoint);
            await Eventually.TrueAsync(async () => (await Lab["a"].AskAsync(probe, 0.05))[0] == server);
            changes.Add(watch.Elapsed.TotalMilliseconds);
        }
        changes.Sort();
        output.WriteLine($"one change: p50 {changes[19]:0} ms, p90 {changes[35]:0} ms, slowest {changes[^1]:0} ms");
        Assert.InRange(changes[19], 0, 500);
    }

    private Task SliceAsync(int number, int size)
    {
        var endpoints = string.Join(',', Enumerable.Range(1, size).Select(i => $"{{addresses: [10.1.{number}.{i}], nodeName: far}}"));
        return Api.PutAsync<V1EndpointSlice>(
            $"large-{number}",
            $"addressType: IPv4, ports: [{{port: 8080}}], endpoints: [{endpoints}]",
            labels: "kubernetes.io/service-name: large"
        );
    }
}
