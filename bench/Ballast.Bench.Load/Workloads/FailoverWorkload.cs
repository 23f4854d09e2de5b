using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin.Hosts;
using Ballast.Bench.Load.Api;
using Ballast.Laboratory.Faults;

namespace Ballast.Bench.Load.Workloads;

/// <summary>Kills the leading scheduler (SIGKILL), and times the next pod until it has a node.</summary>
/// <param name="hosts">The hosts of an <c>up</c> cluster on this machine.</param>
/// <param name="wholeHost">Whether the scheduler's host dies with it. The host is started again afterwards.</param>
internal sealed class FailoverWorkload(ClusterHosts hosts, bool wholeHost) : IWorkload
{
    private const string Lease = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public Work Work => wholeHost ? Works.HostFailover : Works.Failover;

    public async Task<Figures> RunAsync(Bench bench, CancellationToken cancel)
    {
        await bench.NamespaceAsync(bench.Namespace, cancel);
        await using var nodes = await HollowNodes.RegisterAsync(bench, 1, cancel);
        var lease = await bench.Connections[0].GetObjectAsync(Lease, cancel);
        // HOST_UUID
        var host = ((string?)lease["spec"]?["holderIdentity"] ?? "").Split('_')[0];
        if (host.Length == 0)
            throw new WorkloadException("no scheduler leads");
        var pods = $"/api/v1/namespaces/{bench.Namespace}/pods";
        try
        {
            var killed = Stopwatch.StartNew();
            if (wholeHost)
                await hosts.KillAsync(host, cancel);
            else
                hosts.Signal($"kube-scheduler@{host}", ComponentSignal.Kill);
            while (!await IsBoundAsync(bench, pods, cancel))
            {
                if (killed.Elapsed > Timeout)
                    throw new WorkloadException($"the pod was not bound within {Timeout.TotalSeconds} s");
                await Task.Delay(20, cancel);
            }
            return new Figures { Seconds = killed.Elapsed.TotalSeconds };
        }
        finally
        {
            if (wholeHost)
                hosts.Start(host);
            using var deadline = new CancellationTokenSource(Timeout);
            await bench.ForgetAsync($"{pods}/{Work.Key}", deadline.Token);
        }
    }

    /// <summary>Applies the pod, which is safe to repeat: the server that answers may die with the scheduler.</summary>
    private async Task<bool> IsBoundAsync(Bench bench, string pods, CancellationToken cancel)
    {
        try
        {
            var path = $"{pods}/{Work.Key}?fieldManager=bench";
            var pod = await bench.Connections[0].ObjectAsync(HttpMethod.Patch, path, Pod(bench), "application/apply-patch+yaml", cancel);
            return pod["spec"]?["nodeName"] is not null;
        }
        catch (Exception e) when (e is HttpRequestException or IOException or ApiException { Code: >= HttpStatusCode.InternalServerError })
        {
            return false;
        }
    }

    private JsonObject Pod(Bench bench) =>
        new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Pod",
            ["metadata"] = new JsonObject { ["name"] = Work.Key },
            ["spec"] = new JsonObject
            {
                ["nodeSelector"] = HollowNodes.SelectorOf(bench),
                ["containers"] = new JsonArray(new JsonObject { ["name"] = "pause", ["image"] = "pause" }),
            },
        };
}
