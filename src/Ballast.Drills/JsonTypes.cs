using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.Drills.Reports;

namespace Ballast.Drills;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(DrillReport))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
