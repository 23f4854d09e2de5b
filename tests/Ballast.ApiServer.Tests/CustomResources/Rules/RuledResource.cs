using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.CustomResources;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Tests.CustomResources.Rules;

/// <summary>A custom resource of one version, with <c>status</c> as a subresource, that is written without a server.</summary>
/// <param name="schema">Its <c>openAPIV3Schema</c> in YAML.</param>
internal sealed class RuledResource(string schema)
{
    private readonly ResourceDefinition _definition = CustomResourceKind
        .Definitions(StoredCrd.Read(Documents.Encode(Crd(schema))), webhooks: null!, TimeProvider.System)
        .Single();

    /// <summary>What the API server says to the definition.</summary>
    public static string[] Define(string schema)
    {
        var strategy = CustomResourceDefinitions.Definition(KubernetesVersion.Latest, TimeProvider.System).Strategy;
        var crd = Crd(schema);
        strategy.Default(crd);
        return Texts(strategy.Validate(crd));
    }

    public static JsonObject Read(string yaml) => YamlBody.Parse(yaml).Value!.AsObject();

    /// <summary>What an object is refused for. Both are YAML; a new object has no <paramref name="old"/>.</summary>
    public string[] Write(string document, string? old = null) => Texts(Errors(_definition.Strategy, document, old));

    public string[] WriteStatus(string document, string old) =>
        Texts(Errors(((FieldSubresource)_definition.Subresources["status"].Handler).Strategy, document, old));

    /// <summary>What the client is warned of instead.</summary>
    public string[] Warnings(string document, string old) =>
        [.. Errors(_definition.Strategy, document, old).Where(e => e.IsTolerated).Select(e => e.ToString())];

    private static IEnumerable<FieldError> Errors(IResourceStrategy strategy, string document, string? old)
    {
        var written = Read(document);
        strategy.Default(written);
        if (old is null)
            return strategy.Validate(written);
        var before = Read(old);
        strategy.Default(before);
        return strategy.ValidateUpdate(written, before);
    }

    private static string[] Texts(IEnumerable<FieldError> errors) => [.. errors.Where(e => !e.IsTolerated).Select(e => e.ToString())];

    private static JsonObject Crd(string schema) =>
        new()
        {
            ["metadata"] = new JsonObject { ["name"] = "things.example.com" },
            ["spec"] = new JsonObject
            {
                ["group"] = "example.com",
                ["scope"] = "Namespaced",
                ["names"] = new JsonObject { ["plural"] = "things", ["kind"] = "Thing" },
                ["versions"] = new JsonArray(
                    new JsonObject
                    {
                        ["name"] = "v1",
                        ["served"] = true,
                        ["storage"] = true,
                        ["subresources"] = new JsonObject { ["status"] = new JsonObject() },
                        ["schema"] = new JsonObject { ["openAPIV3Schema"] = Read(schema) },
                    }
                ),
            },
            ["status"] = new JsonObject
            {
                ["acceptedNames"] = new JsonObject { ["plural"] = "things", ["kind"] = "Thing" },
            },
        };
}
