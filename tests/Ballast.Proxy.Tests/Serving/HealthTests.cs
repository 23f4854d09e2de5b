using System.Net;
using System.Net.Sockets;
using Ballast.Client;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Proxy.Tests.Serving;

public sealed class HealthTests(Lab lab) : LabTest(lab)
{
    private static readonly IPAddress Address = IPAddress.Loopback;
    private readonly int _port = TestPort.Reserve();

    [Fact]
    public async Task A_node_is_not_ready_for_pods_before_its_policies_are_in_the_kernel()
    {
        Api.Server.Intercept = null;
        await Api.PutAsync<V1NetworkPolicy>("jail", "spec: {policyTypes: [Egress]}");
        await RebootAsync("/pods", HttpStatusCode.ServiceUnavailable);
        await Eventually.TrueAsync(async () => (await GetAsync("/livez")).Body.Contains("\"lastUpdated\":\"", StringComparison.Ordinal));
        Assert.Equal(503, (await GetAsync("/readyz")).Code);

        Api.Server.Intercept = null;
        await AnswersAsync("/readyz", 200);
        Assert.Equal(Silence, await Lab["a"].AskAsync("10.244.1.3:8080", 0.3));
    }

    [Fact]
    public async Task A_node_that_may_not_read_policies_does_not_wait_for_them()
    {
        await RebootAsync("/networkpolicies", HttpStatusCode.Forbidden);
        await AnswersAsync("/readyz", 200);
    }

    [Fact]
    public async Task A_node_whose_bridge_bypasses_the_rules_is_not_ready_and_says_so()
    {
        var sysctls = Directory.CreateDirectory(Lab.StateFileOf("sysctls/bridge")).Parent!.FullName;
        await RebootAsync(sysctls: sysctls);
        await Eventually.TrueAsync(async () => (await GetAsync("/livez")).Body.Contains("\"lastUpdated\":\"", StringComparison.Ordinal));
        await Lab.ReportsAsync(
            "node-1",
            "True BridgeNetfilterOff: cannot set net.bridge.bridge-nf-call-iptables to 1",
            NetworkFailures.Type
        );
        Assert.Equal(503, (await GetAsync("/readyz")).Code);

        foreach (var family in new[] { "ip", "ip6" })
        {
            await File.WriteAllTextAsync($"{sysctls}/new", "0", TestContext.Current.CancellationToken);
            File.Move($"{sysctls}/new", $"{sysctls}/bridge/bridge-nf-call-{family}tables");
        }

        await AnswersAsync("/readyz", 200);
    }

    [Fact]
    public async Task Load_balancers_learn_of_local_endpoints_and_of_a_node_that_is_about_to_go()
    {
        var port = TestPort.Reserve();
        await RebootAsync();
        await Api.PutAsync<V1Service>("web", $"spec: {{clusterIP: 10.96.0.1, externalTrafficPolicy: Local, healthCheckNodePort: {port}}}");
        await Api.EndpointsAsync("web", A);
        await AnswersAsync("/", 200, port);
        await Api.EndpointsAsync("web", C);
        await AnswersAsync("/", 503, port);
        await Api.DeleteAsync<V1Service>("web");

        await AnswersAsync("/healthz", 200);
        await Api.PutAsync<V1Node>("node-1", "spec: {podCIDR: 10.244.1.0/24, taints: [{key: ToBeDeletedByClusterAutoscaler}]}", ns: null);
        await AnswersAsync("/healthz", 503);
        Assert.Equal(200, (await GetAsync("/livez")).Code);
    }

    [Fact]
    public async Task Load_balancers_leave_a_node_that_is_deleted_but_not_one_that_cannot_reach_the_API()
    {
        await RebootAsync("/nodes", HttpStatusCode.ServiceUnavailable);
        await AnswersAsync("/healthz", 200);
        Api.Server.Intercept = null;
        await Api.DeleteAsync<V1Node>("node-1", ns: null);
        await AnswersAsync("/healthz", 503);
        await Lab.RegisterAsync(1);
        await AnswersAsync("/healthz", 200);
    }

    [Fact]
    public async Task A_Service_is_told_that_its_health_check_port_is_taken()
    {
        using var squatter = new TcpListener(Address, 0);
        squatter.Start();
        await RebootAsync();
        var port = ((IPEndPoint)squatter.LocalEndpoint).Port;
        await Api.PutAsync<V1Service>("late", $"spec: {{clusterIP: 10.96.0.2, externalTrafficPolicy: Local, healthCheckNodePort: {port}}}");
        var (events, cancel) = (Api.Client.Resources<Corev1Event>(), TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () =>
            (await events.ListAsync(ListScope.All, cancel)).Items.Any(e =>
                e is { Reason: "FailedToStartServiceHealthcheck", InvolvedObject.Name: "late" }
            )
        );
        await Api.DeleteAsync<V1Service>("late");
        Assert.True(Lab.Errors.TryDequeue(out var error));
        Assert.StartsWith("No health check for default/late", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_proxy_that_could_not_listen_fails_only_one_test()
    {
        using (var squatter = new TcpListener(Address, _port))
        {
            squatter.Start();
            await RebootAsync();
            await Eventually.TrueAsync(async () => await Record.ExceptionAsync(() => Lab.RecoverAsync(hasFailed: false)) is not null);
            squatter.StopListening();
        }
        await RebootAsync();
        await AnswersAsync("/livez", 200);
    }

    /// <summary>Starts the proxy of node-1 on a kernel without rules, while the API answers requests for one resource like this.</summary>
    private async Task RebootAsync(string resource = "/none", HttpStatusCode answer = HttpStatusCode.NotFound, string? sysctls = null)
    {
        await Lab.StopAsync();
        await Lab["node-1"].RunAsync("nft", "flush ruleset");
        // The tests run in any order, and one taints it.
        await Lab.RegisterAsync(1);
        Api.Server.Intercept = (request, _) =>
            Task.FromResult(
                request.RequestUri!.AbsolutePath.EndsWith(resource, StringComparison.Ordinal) ? new HttpResponseMessage(answer) : null
            );
        Lab.Configure = options =>
            options with
            {
                SysctlFolder = sysctls ?? options.SysctlFolder,
                Healthz = new(Address, _port),
                NodePortAddresses = [new(Address, 32)],
                SyncPeriod = TimeSpan.FromMinutes(1),
            };
        Lab.Start(nodes: 1);
    }

    private Task AnswersAsync(string path, int code, int? port = null) =>
        Eventually.TrueAsync(async () => (await GetAsync(path, port)).Code == code, $"{code} from {path}");

    private async Task<(int Code, string Body)> GetAsync(string path, int? port = null)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using var response = await http.GetAsync($"http://{Address}:{port ?? _port}{path}");
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException notListening)
        {
            return (0, notListening.Message);
        }
    }
}
