using System.Text.Json;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Metrics;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Stats;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Serving;

/// <summary>Serves <c>/stats/summary</c>, <c>/metrics/resource</c> and <c>/metrics/cadvisor</c>.</summary>
internal sealed class StatsEndpoints(StatsProvider stats, PodWorkers workers, VolumeUsage volumes)
{
    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull }
    );

    public async Task SummaryAsync(HttpContext http)
    {
        var full = http.Request.Query["only_cpu_and_memory"] != "true";
        var cancel = http.RequestAborted;
        var summary = SwapUsage.AddTo(await stats.SummaryAsync(withStorage: full, cancel));
        await http.Response.WriteAsJsonAsync(
            full ? await WithVolumesAsync(await stats.WithNetworkAsync(summary, cancel)) : summary,
            Json.TypeInfo<Summary>(),
            contentType: null,
            cancel
        );
    }

    public async Task ResourceAsync(HttpContext http) =>
        await WriteMetricsAsync(
            http,
            UsageMetrics.Resource(SwapUsage.AddTo(await stats.SummaryAsync(withStorage: false, http.RequestAborted)))
        );

    public async Task CadvisorAsync(HttpContext http)
    {
        var summary = await stats.SummaryAsync(withStorage: false, http.RequestAborted);
        await WriteMetricsAsync(http, UsageMetrics.Cadvisor(await stats.WithNetworkAsync(summary, http.RequestAborted)));
    }

    private async Task<Summary> WithVolumesAsync(Summary summary)
    {
        var active = workers.Active.ToDictionary(worker => worker.Pod.Metadata.Uid);
        var pods = summary.Pods.Select(async pod =>
            active.TryGetValue(pod.PodRef.Uid, out var worker)
                ? pod with
                {
                    Volume = [.. pod.Volume ?? [], .. await volumes.OfAsync(worker)],
                }
                : pod
        );
        return summary with { Pods = await Task.WhenAll(pods) };
    }

    private static Task WriteMetricsAsync(HttpContext http, string text)
    {
        http.Response.ContentType = MetricsEndpoint.ContentType;
        return http.Response.WriteAsync(text, http.RequestAborted);
    }
}
