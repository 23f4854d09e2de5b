using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.ApplySets;

/// <summary>One object of a manifest.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Namespace">As the manifest gives it.</param>
/// <param name="Name">Its name.</param>
/// <param name="Source">Where it is written; takes what is wrong with it.</param>
internal sealed record ManifestObject(GroupVersionKind Kind, string? Namespace, string Name, ConfigurationField Source)
{
    /// <summary><c>Deployment.apps</c>.</summary>
    public string GroupKind => $"{Kind.Kind}.{Kind.Group}".TrimEnd('.');

    /// <summary>The <see cref="GroupKind"/> that it defines; null unless it is a CustomResourceDefinition.</summary>
    public string? Defines =>
        GroupKind == ManifestSet.DefinitionKind && Source.Value!["spec"] is JsonObject spec && spec["names"] is JsonObject names
            ? $"{names["kind"]}.{spec["group"]}"
            : null;
}

/// <summary>The objects in the files and folders that a cluster's file names.</summary>
public sealed class ManifestFiles
{
    private static readonly EnumerationOptions Below = new()
    {
        RecurseSubdirectories = true,
        IgnoreInaccessible = false, // What is overlooked would be pruned.
        MaxRecursionDepth = 32,
    };

    private readonly List<ConfigurationFile> _files;

    private ManifestFiles(List<ConfigurationFile> files)
    {
        _files = files;
        Objects = [.. files.SelectMany(file => file.Documents).SelectMany(ObjectsIn)];
    }

    public IEnumerable<JsonObject> Documents => Objects.Select(item => item.Source.Value!.AsObject());

    public IReadOnlyList<string> Warnings => [.. _files.SelectMany(file => file.Warnings)];

    internal IReadOnlyList<ManifestObject> Objects { get; }

    /// <summary>Needs no cluster, so call it before anything is changed.</summary>
    /// <param name="paths">Files, and folders: of those, every .yaml, .yml and .json at any depth, unless it is hidden.</param>
    /// <remarks>A folder with a kustomization stands for what kubectl renders of it.</remarks>
    /// <exception cref="ClusterException">Names every problem.</exception>
    public static ManifestFiles Read(IEnumerable<string> paths) =>
        Of(
            paths
                .SelectMany(FilesAt)
                .Distinct()
                .Select(path => Kustomization.IsIn(path) ? Kustomization.Render(path) : ConfigurationFile.Read(path))
        );

    /// <summary>From the <see cref="Texts"/> of another machine.</summary>
    /// <exception cref="ClusterException">Names every problem.</exception>
    public static ManifestFiles Parse(IEnumerable<KeyValuePair<string, string>> texts) =>
        Of(texts.Select(file => ConfigurationFile.Parse(file.Value, file.Key)));

    /// <summary>The text of each file, by its path.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Texts() => [.. _files.Select(file => KeyValuePair.Create(file.Name, file.Text))];

    private static ManifestFiles Of(IEnumerable<ConfigurationFile> files)
    {
        var read = new ManifestFiles([.. files]);
        // As kubectl does, which is what charts are tested with.
        read._files.ForEach(file => file.AllowsRepeatedKeys = true);
        read.Check(exitCode: 2);
        return read;
    }

    /// <exception cref="ClusterException">Names all that was refused so far.</exception>
    internal void Check(int exitCode, string? hint = null)
    {
        List<string> problems = [];
        foreach (var file in _files)
        {
            try
            {
                file.Check(message => new ClusterException(message));
            }
            catch (ClusterException wrong)
            {
                problems.Add(wrong.Message);
            }
        }
        if (problems.Count > 0)
            throw new ClusterException(string.Join('\n', problems), exitCode) { Hint = hint };
    }

    private static IEnumerable<string> FilesAt(string path) =>
        Directory.Exists(path) && !Kustomization.IsIn(path)
            ? Directory
                .EnumerateFiles(path, "*", Below)
                .Where(file => Path.GetExtension(file).ToLowerInvariant() is ".yaml" or ".yml" or ".json")
                .Order(StringComparer.Ordinal)
            : [path];

    private static IEnumerable<ManifestObject> ObjectsIn(ConfigurationField document)
    {
        var version = document.AllowUnknownFields()["apiVersion"].Required("v1");
        var kind = document["kind"].Required("ConfigMap");
        if (kind.EndsWith("List", StringComparison.Ordinal) && (kind == "List" || document["items"].IsSet))
            return document["items"].Items().SelectMany(ObjectsIn);
        if (kind == "Kustomization" && version.StartsWith("kustomize.config.k8s.io/", StringComparison.Ordinal))
            document.Mistyped("a kustomization is only rendered if manifests names its own folder");
        if (version.Length == 0 || kind.Length == 0)
            return [];
        if (version.Split('/') is var parts && (parts.Length > 2 || parts.Any(part => NameRules.DnsSubdomain(part).Any())))
            document["apiVersion"].Refuse($"is \"{version}\", but should be like v1 or apps/v1");
        var metadata = document["metadata"];
        var groupVersion = GroupVersion.Parse(version);
        _ = metadata["labels"].Entries();
        return
        [
            new(
                new(groupVersion.Group, groupVersion.Version, kind),
                metadata["namespace"].Text(),
                metadata["name"].Required("web"),
                document
            ),
        ];
    }
}
