using System.Text.Json.Nodes;
using Ballast.Admin.ApplySets;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Yaml;

namespace Ballast.Apply.AddOns;

/// <summary>An object of the manifests, or of a rendered chart.</summary>
/// <param name="usualNamespace">Where it goes if it names no namespace.</param>
internal sealed class ClusterObject(JsonObject document, string usualNamespace)
{
    public JsonObject Document => document;

    /// <summary><c>Deployment.apps</c>.</summary>
    public string Kind => document.ApiVersion.Split('/') is [var group, _] ? $"{document.Kind}.{group}" : document.Kind;

    /// <summary>It means nothing if the kind has none.</summary>
    public string Namespace => document.Namespace is { Length: > 0 } named ? named : usualNamespace;

    public string Name => document.Name;

    public (string Kind, string Namespace, string Name) Key => (Kind, Namespace, Name);

    /// <summary>The template of its pods, or itself if it is a pod; null if it makes none.</summary>
    public JsonObject? Pod =>
        Kind switch
        {
            "Pod" => document,
            "CronJob.batch" => At("spec", "jobTemplate", "spec", "template"),
            "Deployment.apps" or "StatefulSet.apps" or "DaemonSet.apps" or "ReplicaSet.apps" or "Job.batch" or "ReplicationController" =>
                At("spec", "template"),
            _ => null,
        };

    /// <summary>Those that its pods name.</summary>
    public IEnumerable<ObjectId> MountedClaims =>
        from volume in ((Pod?["spec"] as JsonObject)?["volumes"] as JsonArray ?? []).OfType<JsonObject>()
        let name = (volume["persistentVolumeClaim"] as JsonObject)?.StringAt("claimName")
        where name is not null
        select new ObjectId("PersistentVolumeClaim", Namespace, name);

    public bool HasClaims => MountedClaims.Any() || At("spec")?["volumeClaimTemplates"] is JsonArray { Count: > 0 };

    /// <summary>The <see cref="Kind"/> that it defines; null unless it is a CustomResourceDefinition.</summary>
    public string? Defines => Kind == ManifestSet.DefinitionKind ? $"{At("spec", "names")?["kind"]}.{At("spec")?["group"]}" : null;

    /// <summary>What a definition adds to Helm's <c>.Capabilities.APIVersions</c>.</summary>
    public IEnumerable<string> DefinedVersions =>
        from version in (Kind == ManifestSet.DefinitionKind ? At("spec")?["versions"] as JsonArray : null)?.OfType<JsonObject>() ?? []
        where $"{version["served"]}" != "false"
        let groupVersion = $"{At("spec")!["group"]}/{version["name"]}"
        from suffix in (string[])["", $"/{At("spec", "names")?["kind"]}"]
        select groupVersion + suffix;

    /// <exception cref="Admin.ClusterException">It is not YAML.</exception>
    public static List<ClusterObject> In(string manifest, string usualNamespace)
    {
        try
        {
            return
            [
                .. YamlDocument.ParseAll(manifest).SelectMany(read => Flat(read.Value)).Select(d => new ClusterObject(d, usualNamespace)),
            ];
        }
        catch (YamlSyntaxException wrong)
        {
            throw new Admin.ClusterException($"line {wrong.Line} of what it renders is not valid YAML: {wrong.Message}");
        }

        static IEnumerable<JsonObject> Flat(JsonNode? node) =>
            node is not JsonObject document ? []
            : document.Kind.EndsWith("List", StringComparison.Ordinal) && document["items"] is JsonArray items ? items.SelectMany(Flat)
            : [document];
    }

    public string? Annotation(string key) => document.Annotations?.StringAt(key);

    /// <summary>As kubectl names it: <c>deployment.apps/web</c>.</summary>
    public override string ToString() => $"{Kind.ToLowerInvariant()}/{Name}";

    private JsonObject? At(params string[] path) => path.Aggregate((JsonObject?)document, (inner, name) => inner?[name] as JsonObject);
}
