using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.Laboratory.ClusterFiles;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Faults;
using Ballast.Laboratory.Rehearsals;

namespace Ballast.Laboratory;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ClusterSpec))]
[JsonSerializable(typeof(FileSettings))]
[JsonSerializable(typeof(HostFaults))]
[JsonSerializable(typeof(RehearsalFailure))]
[JsonSerializable(typeof(RehearsalReport))]
[JsonSerializable(typeof(RehearsalRequest))]
[JsonSerializable(typeof(StoredState.Page))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
