using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Revocations;

namespace Ballast.ComponentBase;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(IEnumerable<Revocation>))]
[JsonSerializable(typeof(Revocation[]))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
