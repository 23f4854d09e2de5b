using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using k8s;

namespace Ballast.ApiMachinery.Serialization;

/// <summary>
/// The models of the client package, and what each project lists in its <c>JsonTypes</c>. A project adds those before any of its code runs.
/// </summary>
public sealed class GeneratedTypes : IJsonTypeInfoResolver
{
    private ImmutableArray<Func<IJsonTypeInfoResolver>> _projects = [];

    private GeneratedTypes() { }

    public static GeneratedTypes Resolver { get; } = new();

    /// <summary>Asking it loads a thousand types, which a short command does without.</summary>
    private static IJsonTypeInfoResolver Package => SourceGenerationContext.Default;

    public void Add(Func<IJsonTypeInfoResolver> project) => ImmutableInterlocked.Update(ref _projects, all => all.Add(project));

    /// <summary>The package's own come first for its models, because no other project can use their converters.</summary>
    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) =>
        (type.Namespace == "k8s.Models" ? Package.GetTypeInfo(type, options) : null)
        ?? _projects.Select(project => project().GetTypeInfo(type, options)).FirstOrDefault(found => found is not null)
        ?? Package.GetTypeInfo(type, options);
}
