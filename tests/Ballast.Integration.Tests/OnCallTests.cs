using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts;
using Ballast.Testing;

namespace Ballast.Integration.Tests;

/// <summary><c>status</c>, <c>doctor</c> and <c>dashboard</c> on a cluster that loses its quorum.</summary>
public sealed class OnCallTests(ITestOutputHelper output)
{
    private const string Password = "correct-horse-battery-staple";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Long")]
    public async Task All_report_the_same_failure_budget()
    {
        await using var cluster = await TestCluster.UpAsync("--workers", "1");
        var survivor = new HostPaths(cluster.HostFolder("control-plane-3"));
        var address = new IPEndPoint(HostIdentity.Read(survivor).Address, TestPort.Reserve());
        var done = new TaskCompletionSource();
        var dashboard = cluster.BallastKilledWhenAsync(done.Task, DashboardOn(survivor, address));
        using var http = Readyz.TrustingClient(survivor.Pki("ca.crt"));
        try
        {
            await SignInAsync(http, address);
            await AllReportAsync(1, doctorExits: 0);
            await FreezesAreShownAsync(http, survivor, "load-balancer", "kubelet", "kube-scheduler", "kube-apiserver", "etcd");
            await LockoutIsFoundAsync(cluster, survivor);
            (await cluster.BallastAsync("node", "kill", "control-plane-1")).MustSucceed();
            await TestCluster.EventuallyAsync(
                async () =>
                    BudgetIn(
                        await Shell.RunAsync(
                            TestCluster.Program,
                            ["doctor", "-o", "json", "--kubeconfig", cluster.Kubeconfig],
                            limit: Timeout
                        )
                    ) == 0,
                Timeout,
                "doctor reports 0 through the API alone"
            );
            await AllReportAsync(0, doctorExits: 3);
            Assert.Equal("its host is stopped", (string)(await cluster.StatusAsync())["etcd"]![0]!["error"]!);
            (await cluster.BallastAsync("node", "kill", "control-plane-2")).MustSucceed();
            await AllReportAsync(-1, doctorExits: 3);
        }
        finally
        {
            done.SetResult();
            await dashboard;
        }

        async Task AllReportAsync(int budget, int doctorExits)
        {
            await ShowsAsync(http, budget);
            await TestCluster.EventuallyAsync(
                async () => BudgetIn(await cluster.BallastAsync("status", "-o", "json")) == budget,
                Timeout,
                $"status reports {budget}"
            );
            await TestCluster.EventuallyAsync(
                async () =>
                    BudgetIn(
                        await Shell.RunAsync(TestCluster.Program, ["status", "-o", "json", "--root-dir", survivor.Root], limit: Timeout)
                    ) == budget,
                Timeout,
                $"status reports {budget} as it would on a machine"
            );
            await TestCluster.EventuallyAsync(
                async () =>
                    await cluster.BallastAsync("doctor", "-o", "json") is var doctor
                    && (BudgetIn(doctor), doctor.Code) == (budget, doctorExits),
                Timeout,
                $"doctor reports {budget}"
            );
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task On_a_machine_the_dashboard_outlasts_freezes_of_etcd_of_its_network_and_of_itself()
    {
        await using var network = await Machines.NetworkAsync();
        await network.OpenAsync();
        var machines = new Machines(network);
        var (join, key) = (await machines.InitAsync("cp1"), await machines.UploadAsync("cp1"));
        await Task.WhenAll(machines.JoinAsync("cp2", join, key), machines.JoinAsync("cp3", join, key));
        await TestCluster.EventuallyAsync(
            async () => BudgetIn(await machines.BallastAsync("cp1", "status", "-o", "json")) == 1,
            Timeout,
            "all have joined"
        );
        var (own, address) = (new HostPaths(network.Root("cp1")), IPEndPoint.Parse($"{network.Address(11)}:8443"));
        using var http = Readyz.TrustingClient(own.Pki("ca.crt"));

        // It starts during an outage, when etcd cannot name its members.
        SignalEtcd(ComponentSignal.Pause, "cp1", "cp2", "cp3");
        await network.StartAsync("cp1", TestCluster.Program, [.. DashboardOn(own, address), "--root-dir", own.Root]);
        await SignInAsync(http, address);
        await ShowsAsync(http, -1);
        await TestCluster.EventuallyAsync(
            async () => (string?)(await ShownAsync(http))["endpoint"]![0]!["health"] != "down",
            Timeout,
            "the probes run"
        );
        SignalEtcd(ComponentSignal.Resume, "cp1", "cp2", "cp3");
        await ShowsAsync(http, 1);
        await FreezesAreShownAsync(http, new(network.Root("cp3")), "kubelet", "kube-scheduler", "kube-controller-manager", "etcd");
        await ShowsAsync(http, 1);

        await RouteToOthersAsync("add");
        await ShowsAsync(http, -1);
        await RouteToOthersAsync("del");
        await ShowsAsync(http, 1);

        // The quorum is lost while it is frozen. Its very first message has to say so.
        Assert.True(await network.SignalAsync("cp1", "ballast dashboard", "STOP"));
        SignalEtcd(ComponentSignal.Pause, "cp1", "cp2", "cp3");
        await Task.Delay(TimeSpan.FromSeconds(5), Cancel);
        var first = ShownAsync(http);
        await network.SignalAsync("cp1", "ballast dashboard", "CONT");
        Assert.Equal("-1", (string?)(await first)["budget"]![0]!["text"]);

        void SignalEtcd(ComponentSignal signal, params string[] hosts) =>
            Assert.All(hosts, host => Assert.True(new HostProcesses(new(network.Root(host))).Signal("etcd", signal)));

        async Task RouteToOthersAsync(string verb)
        {
            foreach (var other in (string[])["cp2", "cp3"])
                (await network.RunAsync(other, "ip", "route", verb, "blackhole", $"{address.Address}")).MustSucceed();
        }
    }

    /// <summary>Writes the password, and returns the arguments of a dashboard that serves with the API server's certificate.</summary>
    internal static string[] DashboardOn(HostPaths host, IPEndPoint address)
    {
        var password = Path.Combine(host.Root, "password");
        AtomicFile.Write(password, Password, AtomicFile.Secret);
        return
        [
            "dashboard",
            $"--bind-address={address.Address}",
            $"--secure-port={address.Port}",
            $"--password-file={password}",
            $"--tls-cert-file={host.Pki("apiserver.crt")}",
            $"--tls-private-key-file={host.Pki("apiserver.key")}",
        ];
    }

    internal static async Task SignInAsync(HttpClient http, IPEndPoint address)
    {
        (http.BaseAddress, http.Timeout) = (new($"https://{address}"), Timeout);
        await TestCluster.EventuallyAsync(() => ListeningPort.AnswersAsync(address.Address, address.Port, Cancel), Timeout, "it listens");
        using var form = new FormUrlEncodedContent([new("password", Password)]);
        using var answer = await http.PostAsync("/login", form, Cancel);
        Assert.Equal("/", answer.Headers.Location?.OriginalString);
        // This client keeps no cookies by itself.
        http.DefaultRequestHeaders.Add("Cookie", Assert.Single(answer.Headers.GetValues("Set-Cookie")).Split(';')[0]);
    }

    private static Task ShowsAsync(HttpClient http, int budget) =>
        TestCluster.EventuallyAsync(
            async () => (string?)(await ShownAsync(http))["budget"]![0]!["text"] == $"{budget}",
            Timeout,
            $"the dashboard shows {budget}"
        );

    private async Task FreezesAreShownAsync(HttpClient http, HostPaths controlPlane, params string[] components)
    {
        var (processes, host) = (new HostProcesses(controlPlane), HostIdentity.Read(controlPlane).Name);
        List<TimeSpan> delays = [];
        foreach (var component in components)
        {
            await UntilAsync($"{component}@{host}", "ok");
            Assert.True(processes.Signal(component, ComponentSignal.Pause));
            var frozen = Stopwatch.GetTimestamp();
            await UntilAsync($"{component}@{host}", "down");
            delays.Add(Stopwatch.GetElapsedTime(frozen));
            processes.Signal(component, ComponentSignal.Resume);
            output.WriteLine($"{component} was shown as frozen after {delays[^1].TotalSeconds:0.0} s");
        }
        // The median, because a busy machine can hold up any one of them.
        Assert.InRange(delays.Order().ElementAt(delays.Count / 2).TotalSeconds, 0, 2);
        Assert.InRange(delays.Max().TotalSeconds, 0, 10);

        Task UntilAsync(string id, string health) =>
            TestCluster.EventuallyAsync(
                async () =>
                    (await ShownAsync(http))["planes"]!
                        .AsArray()
                        .SelectMany(h => h!["children"]!.AsArray())
                        .Any(c => (string?)c!["id"] == id && (string?)c["health"] == health),
                Timeout,
                $"{id} is {health}"
            );
    }

    private static async Task LockoutIsFoundAsync(TestCluster cluster, HostPaths controlPlane)
    {
        await cluster.KubectlAsync("delete", "clusterrolebinding", "kubeadm:cluster-admins", "--wait=false");
        var repair = await DamageAsync("admin.conf has lost its permissions");
        var superAdmin = $"--kubeconfig={controlPlane.Kubeconfig("super-admin.conf")}";
        var configuration = await cluster.KubectlAsync(superAdmin, "get", "configmap/kubeadm-config", "-n", "kube-system", "-o", "json");
        await cluster.KubectlWithAsync(configuration, superAdmin, "delete", "-f", "-");
        await DamageAsync("etcd may have lost its data");
        await cluster.KubectlWithAsync(configuration, superAdmin, "create", "-f", "-");
        (await Shell.RunAsync(TestCluster.Program, repair.Split(' ')[1..])).MustSucceed();

        async Task<string> DamageAsync(string summary)
        {
            JsonObject status = [];
            await TestCluster.EventuallyAsync(
                async () => (status = await cluster.StatusAsync())["problems"]!.ToJsonString().Contains(summary, StringComparison.Ordinal),
                Timeout,
                summary
            );
            return (string)status["damage"]!["command"]!;
        }
    }

    private static int? BudgetIn(ShellResult result) => (int?)JsonNode.Parse(result.Output)!["budget"]?["mayFail"];

    internal static async Task<JsonNode> ShownAsync(HttpClient http)
    {
        using var stream = new StreamReader(await http.GetStreamAsync("/stream", Cancel));
        return JsonNode.Parse((await stream.ReadLineAsync(Cancel))!["data: ".Length..])!["sections"]!;
    }
}
