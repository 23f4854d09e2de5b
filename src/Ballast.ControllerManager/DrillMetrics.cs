using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.ControllerManager;

/// <summary>Exports the results that <c>ballast drill</c> leaves in a ConfigMap. The drill itself is gone before it is scraped.</summary>
internal static class DrillMetrics
{
    public static void Expose(SharedInformerFactory informers, ControllerMetrics metrics)
    {
        var maps = informers.For<V1ConfigMap>(ListScope.One("kube-system", "ballast-drills")).Store;
        PerScenario("ballast_drill_success", "1 if the last drill passed.", drill => drill.Passed ? 1 : 0);
        PerScenario("ballast_drill_last_run_timestamp_seconds", "When the last drill ended.", drill => drill.Finished.ToUnixTimeSeconds());

        void PerScenario(string name, string help, Func<Result, double> read) =>
            metrics.Gauge(name, help, ["scenario"], () =>
                maps.List()
                    .Where(map => map.Data is not null)
                    .SelectMany(map => map.Data)
                    .Select(e => new Sample(read(Parse(e.Value)), e.Key))
            );
    }

    private static Result Parse(string json)
    {
        try
        {
            return JsonCodec.Web.Deserialize<Result>(json);
        }
        catch (JsonException)
        {
            return new(Passed: false, DateTimeOffset.UnixEpoch); // A damaged result proves nothing.
        }
    }

    internal readonly record struct Result(bool Passed, DateTimeOffset Finished);
}
