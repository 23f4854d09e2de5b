using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Testing;

/// <summary>Lets a <see cref="JsonCodec"/> take a test's own types by reflection. The program's types still fail unless listed.</summary>
internal sealed class TestTypes : IJsonTypeInfoResolver
{
    private static readonly TestTypes Instance = new();
    private readonly DefaultJsonTypeInfoResolver _reflection = new();

    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Instance);

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) =>
        IsOfTests(type) ? _reflection.GetTypeInfo(type, options) : null;

    private static bool IsOfTests(Type type) =>
        type.Module.Name.EndsWith(".Tests.dll", StringComparison.Ordinal) || type.GenericTypeArguments.Any(IsOfTests);
}
