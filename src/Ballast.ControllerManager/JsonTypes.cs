using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.ControllerManager.HorizontalPodAutoscalers;
using k8s.Models;

namespace Ballast.ControllerManager;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(Dictionary<string, List<V1DeviceTaint>>))]
[JsonSerializable(typeof(DrillMetrics.Result))]
[JsonSerializable(typeof(MetricsApi.MetricValues))]
[JsonSerializable(typeof(PodMetricsList))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
