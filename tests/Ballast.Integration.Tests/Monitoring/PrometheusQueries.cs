using Ballast.Integration.Tests.Clusters;
using Ballast.Laboratory.Clusters;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Integration.Tests.Monitoring;

internal static class PrometheusQueries
{
    public static readonly TimeSpan AlertTimeout = TimeSpan.FromMinutes(2);

    public static ClusterPrometheus Prometheus(this TestCluster cluster) =>
        new(new(cluster.DataDirectory, cluster.Name), TimeProvider.System);

    public static string Firing(string alert) => $"ALERTS{{alertname='{alert}',alertstate='firing'}}";

    public static string Quiet(string alert) => $"absent({Firing(alert)})";

    /// <summary>Waits for each query in turn to return a series.</summary>
    public static async Task SeesAsync(this PrometheusApi prometheus, params string[] queries)
    {
        var cancel = TestContext.Current.CancellationToken;
        foreach (var query in queries)
            await TestCluster.EventuallyAsync(async () => (await prometheus.QueryAsync(query, cancel)).Count > 0, AlertTimeout, query);
    }
}
