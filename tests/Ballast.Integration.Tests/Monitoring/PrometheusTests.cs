using System.Text.Json.Nodes;
using Ballast.Admin.Hosts;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.Integration.Tests.Clusters;
using static Ballast.Integration.Tests.Monitoring.PrometheusQueries;

namespace Ballast.Integration.Tests.Monitoring;

[Collection(OneCluster.Name)]
public sealed class PrometheusTests(ClusterFixture fixture) : ClusterTest(fixture)
{
    private static readonly string[] Expected =
    [
        "apiserver_client_certificate_expiration_seconds_count{job='kube-apiserver'} > 0",
        "process_resident_memory_bytes > 1e7 and process_cpu_seconds_total > 0 and on (job) kubernetes_build_info{git_version=~'v1.+'}",
        "kubelet_pod_worker_duration_seconds_count * on (cluster, instance) group_left (node) kubelet_node_name{job='kubelet'} > 0",
        "kubelet_pod_start_duration_seconds_count > 0",
        "kubelet_certificate_manager_client_ttl_seconds{node='worker-1'} > 86400",
        "kubelet_certificate_manager_server_ttl_seconds{node='worker-1'} > 86400",
        "sum without (instance) (etcd_server_has_leader{job='etcd'}) == 3",
        "ballast_failure_budget == 1 and on () count(ballast:spare_replicas) == 6",
        "ballast:spare_replicas{part='front-backends'} == 2",
        "ballast:certificate_remaining:days{instance='control-plane-2'} > 300",
        "ballast:leader_changes:increase1m{name='kube-scheduler'}",
        "abs(time() - ballast_drill_last_run_timestamp_seconds{scenario='made-up'}) < 3600",
        "ALERTS{alertname='BallastDrillFailed',alertstate='firing',scenario='made-up'}",
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Prometheus_scrapes_the_cluster_without_root_or_access_to_objects_and_asks_for_a_login()
    {
        using var api = ClientFactory.Create(Cluster.Kubeconfig, "test");
        await new LastDrill("made-up", Passed: false, DateTimeOffset.UtcNow, "").SaveAsync(api, Cancel);
        await Cluster.UpAgainAsync("--monitoring");
        using var prometheus = Cluster.Prometheus().Connect();
        var processes = new HostProcesses(new(Cluster.HostFolder("monitoring")));
        try
        {
            await prometheus.SeesAsync([.. MixinSeries.OnEveryCluster, .. Expected]);
            await new LastDrill("made-up", Passed: true, DateTimeOffset.UtcNow, "").SaveAsync(api, Cancel);
            await prometheus.SeesAsync("ballast_drill_success{scenario='made-up'} == 1", Quiet("BallastDrillFailed"));

            Assert.Equal("401", await StatusAsync($"{Cluster.Prometheus().Url}api/v1/targets", "--header", "Host: rebound.example"));
            var status = $"/proc/{processes.List().Single(p => p.Component == "prometheus").Id}/status";
            Assert.Matches(@"Uid:\s+[1-9]", await File.ReadAllTextAsync(status, Cancel));
            var own = Path.Combine(Cluster.HostFolder("monitoring"), "etc/prometheus/prometheus-client");
            Assert.Equal("403", await StatusAsync($"{api.BaseUri}api/v1/pods", "--cert", own + ".crt", "--key", own + ".key"));
        }
        finally
        {
            await Cluster.UpAgainAsync("--monitoring=false");
            await Cluster.KubectlAsync("-n", LastDrill.Namespace, "delete", "configmap", LastDrill.Name);
            File.Delete(Path.Combine(Cluster.HostFolder("control-plane-1"), "etc/kubernetes/pki/prometheus-client.crt"));
            Directory.Delete(Cluster.HostFolder("monitoring"), recursive: true);
        }
        Assert.False(await prometheus.IsReadyAsync(Cancel));
    }

    [Fact]
    public async Task Scheduler_and_controller_manager_have_tokens_reviewed()
    {
        await Cluster.KubectlAsync(
            "create",
            "clusterrolebinding",
            "scraper",
            "--clusterrole=system:monitoring",
            "--serviceaccount=default:scraper"
        );
        await Cluster.KubectlAsync("create", "serviceaccount", "scraper");
        var host = await Cluster.KubectlAsync("get", "node", "control-plane-1", "-o", "jsonpath={.status.addresses[0].address}");
        (string Token, string Status)[] callers =
        [
            (await TokenAsync("scraper"), "200"),
            (await TokenAsync("default"), "403"),
            ("forged", "401"),
        ];
        foreach (var (token, status) in callers)
        foreach (var url in new[] { $"https://{host}:10257/metrics", $"https://{host}:10259/metrics" })
            await TestCluster.EventuallyAsync(
                async () => await StatusAsync(url, "--oauth2-bearer", token) == status,
                AlertTimeout,
                $"{status} at {url}"
            );

        async Task<string> TokenAsync(string account)
        {
            const string Request = """{"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}""";
            var answer = await Cluster.KubectlWithAsync(
                Request,
                "create",
                "--raw",
                $"/api/v1/namespaces/default/serviceaccounts/{account}/token",
                "-f",
                "-"
            );
            return (string)JsonNode.Parse(answer)!["status"]!["token"]!;
        }
    }

    private static async Task<string> StatusAsync(string url, params string[] credentials) =>
        (await Shell.RunAsync("curl", ["-sk", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", .. credentials, url])).Output;
}
