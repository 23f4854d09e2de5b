using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Integration.Tests.Serialization;

/// <summary>A type without a generated serializer would otherwise fail only when it is used, perhaps in a rare recovery.</summary>
[Trait("Shares", "NoCluster")]
public sealed class GeneratedTypesTests
{
    private static readonly JsonSerializerOptions Reflection = new() { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };

    private static readonly Assembly[] Program =
    [
        .. Directory
            .GetFiles(AppContext.BaseDirectory, "Ballast.*.dll")
            .Where(file => !Path.GetFileName(file).Contains("Test", StringComparison.Ordinal))
            .Select(Assembly.LoadFrom),
        typeof(CommandTree).Assembly,
    ];

    private static readonly List<(Type Type, MemberInfo[] Callers)> Uses = [.. Program.SelectMany(SerializedTypes.In)];

    private static readonly IJsonTypeInfoResolver[] Contexts =
    [
        .. from context in Program.SelectMany(project => project.GetTypes())
        where context.Name == "JsonTypes"
        select (JsonSerializerContext)context.GetProperty("Default")!.GetValue(null)!,
    ];

    [Fact]
    public void Every_type_that_is_serialized_is_listed_by_a_project_that_takes_part()
    {
        Assert.Contains(Uses, use => use.Type.Name == "HostFacts");
        AssertNone(
            from use in Uses
            where use.Type == typeof(object) || Generated(use.Callers).GetTypeInfo(use.Type, Reflection) is null
            let caller = use.Callers[0]
            select $"{caller.Module.Name}: add {use.Type} to JsonTypes, for {caller.DeclaringType?.Name}.{caller.Name}"
        );
    }

    [Fact]
    public void None_has_a_part_whose_type_is_known_only_at_run_time() =>
        AssertNone(from use in Uses where PartsOf(use.Type).Contains(typeof(object)) select $"{use.Type} has an object: use JsonNode");

    /// <summary>The generator cannot see what is private in another assembly, such as a setter, and silently skips it.</summary>
    [Fact]
    public void Each_generated_serializer_reads_and_writes_what_reflection_would() =>
        AssertNone(
            from part in Uses.Select(use => use.Type).Distinct().SelectMany(PartsOf).Distinct()
            where Program.Contains(part.Assembly)
            from context in Contexts
            let generated = context.GetTypeInfo(part, Reflection)
            where generated is not null
            from missing in ContractOf(Reflection.GetTypeInfo(part)).Except(ContractOf(generated))
            select $"{context.GetType()} lacks {missing} of {part}"
        );

    /// <summary>Each needs a converter of its own. A number would change its meaning with the next value that is added.</summary>
    [Theory]
    [InlineData("ClusterSpec", "ClusterDirectory")]
    [InlineData("FaultRequest", "MachineFaults")]
    [InlineData("DrillReport", "DrillReport")]
    public void The_enums_that_another_build_reads_are_written_by_name(string name, string writer)
    {
        var stored = Uses.First(use => use.Type.Name == name).Type;
        var codec = stored
            .Assembly.GetTypes()
            .Single(type => type.Name == writer)
            .GetFields(SerializedTypes.Declared)
            .Single(field => field.FieldType == typeof(JsonCodec));
        var converters = ((JsonCodec)codec.GetValue(null)!).Options.Converters;
        AssertNone(
            PartsOf(stored).Where(part => part.IsEnum && !converters.Any(converter => converter.CanConvert(part))).Select(part => $"{part}")
        );
    }

    /// <summary>The analyzers miss the calls that a collection expression makes, and the client package has no annotations.</summary>
    [Fact]
    public void Nothing_calls_a_serializer_that_needs_reflection() =>
        AssertNone(
            from type in Program.SelectMany(project => project.GetTypes())
            from method in type.GetMembers(SerializedTypes.Declared).OfType<MethodBase>()
            from used in SerializedTypes.UsedBy(method)
            where
                used.IsDefined(typeof(RequiresUnreferencedCodeAttribute))
                || used.DeclaringType?.Name is "KubernetesJson" or "KubernetesYaml"
            select $"{type}.{method.Name} calls {used}"
        );

    private static IJsonTypeInfoResolver Generated(MemberInfo[] callers) =>
        JsonTypeInfoResolver.Combine([
            .. Contexts.Where(context => callers.Any(caller => caller.Module == context.GetType().Module)),
            k8s.SourceGenerationContext.Default,
        ]);

    private static IEnumerable<string> ContractOf(JsonTypeInfo shape)
    {
        yield return $"the kind {shape.Kind}";
        if (shape.ConstructorAttributeProvider is { } constructor)
            yield return $"the constructor {constructor}";
        foreach (var derived in shape.PolymorphismOptions?.DerivedTypes ?? [])
            yield return $"the derived type {derived.DerivedType}";
        foreach (var property in shape.Properties)
        {
            if (property.Get is not null)
                yield return $"the getter of {property.Name}";
            if (property.Set is not null)
                yield return $"the setter of {property.Name}";
            if (property.CustomConverter is not null)
                yield return $"the converter of {property.Name}";
        }
    }

    /// <summary>Without the insides of the API's models.</summary>
    private static HashSet<Type> PartsOf(Type root)
    {
        var parts = new HashSet<Type>();
        Add(root);
        return parts;

        void Add(Type? type)
        {
            if (type is null || !parts.Add(type) || type.Namespace == "k8s.Models")
                return;
            var shape = Reflection.GetTypeInfo(type);
            Type?[] inner =
            [
                Nullable.GetUnderlyingType(type),
                shape.ElementType,
                shape.KeyType,
                .. shape.Properties.Where(property => property.Get is not null).Select(property => property.PropertyType),
                .. shape.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? [],
            ];
            Array.ForEach(inner, Add);
        }
    }

    private static void AssertNone(IEnumerable<string> problems) => Assert.True(!problems.Any(), string.Join('\n', problems));
}
