using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Extenders;

namespace Ballast.Scheduler;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(DefaultPreemptionArgs))]
[JsonSerializable(typeof(DynamicResourcesArgs))]
[JsonSerializable(typeof(ExtenderArgs))]
[JsonSerializable(typeof(ExtenderBindingArgs))]
[JsonSerializable(typeof(ExtenderBindingResult))]
[JsonSerializable(typeof(ExtenderFilterResult))]
[JsonSerializable(typeof(ExtenderPreemptionArgs))]
[JsonSerializable(typeof(ExtenderPreemptionResult))]
[JsonSerializable(typeof(IReadOnlyList<HostPriority>))]
[JsonSerializable(typeof(InterPodAffinityArgs))]
[JsonSerializable(typeof(NodeAffinityArgs))]
[JsonSerializable(typeof(NodeResourcesBalancedAllocationArgs))]
[JsonSerializable(typeof(NodeResourcesFitArgs))]
[JsonSerializable(typeof(PodTopologySpreadArgs))]
[JsonSerializable(typeof(SchedulerConfiguration))]
[JsonSerializable(typeof(VolumeBindingArgs))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
