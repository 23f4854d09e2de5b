using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Configuration;

namespace Ballast.ApiServer.Admission.Manifests;

/// <summary>
/// A plugin's <c>staticManifestsDir</c> (KEP-5793): webhooks or policies that hold before the API has any object, and that nobody can
/// change through it. So they cannot refer to one of its objects.
/// </summary>
/// <param name="kinds">Those that the plugin takes.</param>
internal sealed class ManifestFolder(string path, IReadOnlyList<ResourceDefinition> kinds, TimeProvider time)
{
    private static readonly string[] Extensions = [".yaml", ".yml", ".json"];

    /// <summary>The files' names and contents, as one text that <see cref="Parse"/> takes.</summary>
    /// <exception cref="FormatException">The folder or a file cannot be read.</exception>
    public string ReadText()
    {
        try
        {
            var files = Directory.GetFiles(path).Where(file => Extensions.Contains(Path.GetExtension(file).ToLowerInvariant()));
            return JsonCodec.Default.Serialize(files.Order(StringComparer.Ordinal).ToDictionary(file => file, ConfigurationFile.ReadText));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new FormatException($"staticManifestsDir: {unreadable.Message}");
        }
    }

    /// <returns>With their defaults, ordered by name.</returns>
    /// <exception cref="FormatException">One is wrong; names its file.</exception>
    public IReadOnlyList<JsonObject> Parse(string text)
    {
        List<JsonObject> all = [];
        foreach (var (file, content) in JsonCodec.Default.Deserialize<Dictionary<string, string>>(text)!)
        {
            try
            {
                foreach (var document in YamlDocument.ParseAll(content).SelectMany(found => ObjectsIn(found.Value)))
                    all.Add(Prepared(document, all));
            }
            catch (Exception wrong) when (wrong is FormatException or YamlSyntaxException or StatusException)
            {
                throw new FormatException($"{file}: {wrong.Message}");
            }
        }
        var policies = all.Where(document => document.Kind == kinds[0].Kind).Select(policy => policy.Name).ToHashSet();
        return all.Find(document => document.Kind != kinds[0].Kind && !policies.Contains(document.Text("spec", "policyName"))) is { } lone
            ? throw new FormatException($"the binding \"{lone.Name}\" names a policy that is not in {path}")
            : [.. all.OrderBy(document => document.Name, StringComparer.Ordinal)];
    }

    private IEnumerable<JsonObject> ObjectsIn(JsonNode? node)
    {
        var document = node as JsonObject ?? throw new FormatException("a document is not an object");
        if (document.Kind == "List")
            return (document["items"] as JsonArray ?? []).SelectMany(item => ObjectsIn(item?.DeepClone()));
        if (kinds.FirstOrDefault(kind => kind.ListKind == document.Kind) is not { } listed)
            return [document];
        return document.Objects("items").Select(item => Typed(item.DeepClone().AsObject()));

        JsonObject Typed(JsonObject item)
        {
            item.SetDefault("apiVersion", document.ApiVersion);
            item.SetDefault("kind", listed.Kind);
            return item;
        }
    }

    private JsonObject Prepared(JsonObject document, List<JsonObject> before)
    {
        var definition = kinds.FirstOrDefault(kind => kind.Kind == document.Kind && document.ApiVersion == $"{kind.Group}/v1")
            ?? throw new FormatException(
                $"this plugin takes only {string.Join(" and ", kinds.Select(kind => kind.Kind))} of {kinds[0].Group}/v1, "
                    + $"not \"{document.Kind}\" of \"{document.ApiVersion}\""
            );
        var schema = definition.Versions[0].Schema;
        var problem = DocumentTypes.Decode(document, schema, false)
            ?? (UnknownFields.FindAndPrune(document, schema) is [var unknown, ..] ? unknown : null)
            ?? ProblemOf(document, before);
        if (problem is not null)
            throw new FormatException($"{document.Kind} \"{document.Name}\": {problem}");
        var preparation = new WritePreparation(definition, time);
        var request = new ResourceRequest(UserInfo.ApiServer, "", "") { DryRun = true };
        preparation.DefaultCreate(request, document);
        preparation.ValidateCreate(request, document, preparation.PrepareCreate(request, document));
        return document;
    }

    private static string? ProblemOf(JsonObject document, List<JsonObject> before) =>
        !document.Name.EndsWith(StaticNames.Suffix, StringComparison.Ordinal) ? $"its name must end with {StaticNames.Suffix}"
        : before.Exists(other => other.Kind == document.Kind && other.Name == document.Name) ? "there is another of this name"
        : document.Objects("webhooks").Any(webhook => webhook.Has("clientConfig", "service")) ? "use clientConfig.url, not a Service"
        : document.Has("spec", "paramKind") || document.Has("spec", "paramRef") ? "a manifest can have no parameters"
        : null;
}
