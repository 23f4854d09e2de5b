using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Serving;
using Ballast.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Admin.Tests.Status;

/// <summary>The API says of both nodes that they are Ready. Only w1 has a kube-proxy to ask.</summary>
public sealed class ProxyReportTests
{
    private static readonly HostStatus[] Hosts =
    [
        new("w1", "worker", "127.0.0.1", "", "running", "Ready") { Components = [new("kube-proxy", 0, "running", 0)] },
        new("w2", "worker", "127.0.0.2", "", "running", "Ready"),
        new("w3", "worker", "127.0.0.3", "", "stopped", "Unknown"),
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("""{"healthy": true}""", null)]
    [InlineData("""{"healthy": true, "unreachable": ["127.0.0.3"]}""", null)]
    [InlineData(
        """{"healthy": true, "unreachable": ["127.0.0.2"]}""",
        "node w2 does not answer other nodes: its endpoints are avoided by w1"
    )]
    [InlineData("""{"healthy": false, "reason": "no\u001bmodule"}""", "kube-proxy@w1 is not ready: no module")]
    [InlineData("""{"healthy": true, "virtualAddresses": [{"address": "192.0.2.1", "isHeld": true, "isReachable": true}]}""", null)]
    [InlineData("""{"healthy": true, "virtualAddresses": [{"address": "192.0.2.1"}, null, {}]}""", null)]
    [InlineData("""{"healthy": true, "virtualAddresses": [{"address": "192.0.2.1", "isVacant": true, "isCandidate": false}]}""", null)]
    [InlineData(
        """{"healthy": true, "virtualAddresses": [{"address": "192.0.2.1", "isVacant": true}]}""",
        "the virtual address 192.0.2.1 has no holder: no host that answers has it"
    )]
    [InlineData(
        """{"healthy": true, "virtualAddresses": [{"address": "192.0.2.1", "isHeld": true}]}""",
        "the virtual address 192.0.2.1 does not answer: w1 holds it"
    )]
    [InlineData(
        """{"healthy": true, "virtualAddresses": [{"address": "192.0.2.1", "losesPings": true}]}""",
        "node w1 loses pings of full size: other nodes do not; check its MTU and firewall"
    )]
    public async Task What_a_proxy_knows_counts_before_the_API_hears_of_it(string report, string? problem)
    {
        var (port, details) = (TestPort.Reserve(), JsonNode.Parse(report)!.AsObject());
        await using var proxy = await PlainServer.StartAsync(
            new(IPAddress.Loopback, port),
            http => PlainServer.AnswerAsync(http, (bool)details["healthy"]!, details),
            NullLoggerFactory.Instance
        );

        var problems = await new ProxyReports(port).ProblemsAsync(Hosts, Cancel);

        Assert.Equal(problem, problems.Select(p => $"{p.Summary}: {p.Evidence}").SingleOrDefault());
    }

    [Fact]
    public async Task A_connection_that_times_out_does_not_mean_that_nothing_listens()
    {
        var port = TestPort.Reserve();
        using var lossy = new TcpListener(IPAddress.Loopback, port);
        lossy.Start(backlog: 0);
        using var filling = new TcpClient();
        await filling.ConnectAsync(IPAddress.Loopback, port, Cancel); // A full backlog drops the next.
        var probe = new ReadinessProbe(new($"http://127.0.0.1:{port}/readyz")) { LastWords = () => "an old error" };

        Assert.Equal($"127.0.0.1:{port} does not answer in time", await probe.RunAsync(TimeProvider.System, Cancel));
        Assert.Empty(await new ProxyReports(TestPort.Reserve(), kubeletPort: port).ProblemsAsync(Hosts, Cancel));

        lossy.StopListening();
        Assert.Equal("it does not listen, and has exited with: an old error", await probe.RunAsync(TimeProvider.System, Cancel));
    }

    [Fact]
    public async Task A_refused_port_is_a_problem_only_together_with_the_kubelets()
    {
        using var kubelet = new TcpListener(IPAddress.Loopback, TestPort.Reserve());
        kubelet.Start();
        var reports = new ProxyReports(TestPort.Reserve(), ((IPEndPoint)kubelet.LocalEndpoint).Port);
        Assert.Empty(await reports.ProblemsAsync(Hosts, Cancel));

        kubelet.StopListening();

        Assert.Equal("kube-proxy@w1 is not ready", Assert.Single(await reports.ProblemsAsync(Hosts, Cancel)).Summary);
    }
}
