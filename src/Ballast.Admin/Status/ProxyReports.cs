using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Status;

/// <summary>
/// What the nodes' kube-proxies know at this moment. The API is too slow for that: a node that has lost its link or its power stays Ready
/// there for a while, and so do its pods.
/// </summary>
/// <param name="port">Where they answer.</param>
/// <param name="kubeletPort">Where their kubelets listen.</param>
internal sealed class ProxyReports(int port = HostProxy.HealthPort, int kubeletPort = 10250)
{
    /// <summary>Each of them probes all other nodes.</summary>
    private const int MostAsked = 64;
    private const int MostBytes = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Only of nodes that look healthy otherwise. A missing answer alone is no problem: a firewall may close the port.</summary>
    public async Task<List<HostProblem>> ProblemsAsync(IReadOnlyList<HostStatus> hosts, CancellationToken cancel)
    {
        var nodes = hosts.Where(host => host is { State: "running", Node: "Ready" } && IPAddress.TryParse(host.Address, out _)).ToList();
        using var http = new HttpTransport().CreateClient(Timeout);
        http.MaxResponseContentBufferSize = MostBytes;
        var asked = nodes.Where(node => node.Runs(HostProxy.Component)).Take(MostAsked);
        var reports = await AskAllAsync();
        if (OfPool().Any())
        {
            await Task.Delay(VirtualAddressProblems.LookAgainAfter, cancel);
            reports = await AskAllAsync();
        }
        var witnesses = reports
            .SelectMany(said => said.Report?.Unreachable ?? [], (said, address) => (said.Node.Name, Address: address))
            .ToLookup(miss => miss.Address, miss => miss.Name);
        return
        [
            .. from said in reports where said.Report is { Healthy: false } select NotReady(said.Node, said.Report.Reason),
            .. from said in reports where said.Report?.Stale is not null select Stale(said.Node, said.Report.Stale!),
            .. from node in nodes where witnesses.Contains(node.Address) select Unreached(node, [.. witnesses[node.Address].Distinct()]),
            .. OfPool(),
        ];

        Task<(HostStatus Node, Report? Report)[]> AskAllAsync() =>
            Task.WhenAll(asked.Select(async node => (node, await AskAsync(http, node, cancel))));

        IEnumerable<HostProblem> OfPool() =>
            VirtualAddressProblems
                .OfPool(
                    reports
                        .SelectMany(said => said.Report?.VirtualAddresses ?? [], (said, report) => (said.Node.Name, report))
                        .Where(said => said.report?.Address is not null)
                )
                .Concat(
                    from said in reports
                    where said.Report?.VirtualAddresses?.Exists(report => report?.LosesPings == true) == true
                    select Lossy(said.Node)
                );
    }

    private static HostProblem Lossy(HostStatus node) =>
        NodeProblems.About(node.Name, $"node {node.Name} loses pings of full size", "other nodes do not; check its MTU and firewall");

    private static HostProblem NotReady(HostStatus node, string? reason) =>
        NodeProblems.About(
            node.Name,
            NodeProblems.DaemonSummary(HostProxy.Component, node.Name, "is not ready"),
            NodeProblems.Line(reason ?? "the current rules of Services and network policies are not in the kernel")
        );

    private static HostProblem Stale(HostStatus node, string why) =>
        NodeProblems.About(
            node.Name,
            NodeProblems.DaemonSummary(HostProxy.Component, node.Name, "has lost the API"),
            NodeProblems.Line(why)
        );

    private static HostProblem Unreached(HostStatus node, List<string> by) =>
        NodeProblems.About(
            node.Name,
            $"node {node.Name} does not answer other nodes",
            $"its endpoints are avoided by {NodeProblems.Some(by)}"
        );

    private async Task<Report?> AskAsync(HttpClient http, HostStatus node, CancellationToken cancel)
    {
        var address = IPAddress.Parse(node.Address);
        try
        {
            using var answer = await http.GetAsync(new Uri($"http://{new IPEndPoint(address, port)}/readyz?verbose"), cancel);
            return answer.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable
                ? await answer.Content.ReadFromJsonAsync(JsonCodec.Web.TypeInfo<Report>(), cancel)
                : null;
        }
        catch (HttpRequestException refused)
            when (refused.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            // A firewall may refuse this port, but not the kubelet's. A kubelet that runs reports its kube-proxy itself.
            return await ListeningPort.RefusesAsync(address, kubeletPort, cancel)
                ? new(Healthy: false, "neither it nor the kubelet listens, as after a reboot", null)
                : null;
        }
        catch (Exception unavailable) when (unavailable is HttpRequestException or JsonException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <summary>An older kube-proxy gives only the first.</summary>
    internal sealed record Report(
        bool? Healthy,
        string? Reason,
        List<string>? Unreachable,
        List<AddressReport>? VirtualAddresses = null,
        string? Stale = null
    );
}
