using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Admin.Hosts;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Patches;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Manifests;

/// <summary>
/// kubeadm's <c>patches</c>: files named <c>TARGET[SUFFIX][+TYPE].yaml</c> that change one host's manifests and kubelet configuration, in
/// the order of their names. The host keeps a copy, so that an upgrade applies them again.
/// </summary>
public sealed partial class HostPatches
{
    public const string Kubelet = "kubeletconfiguration";

    private readonly List<PatchFile> _files;

    private HostPatches(List<PatchFile> files) => _files = files;

    /// <summary>Reads the folder that a field names. What is wrong is reported to the field's file.</summary>
    internal static HostPatches? In(ConfigurationField folder, string? relativeTo = null)
    {
        if (folder.Text() is not { } path)
            return null;
        path = Path.Combine(relativeTo ?? "", path);
        try
        {
            return Directory.Exists(path) ? Read(path, folder.Warn, folder.Refuse) : throw new IOException($"there is no folder {path}");
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException)
        {
            folder.Refuse(wrong.Message);
            return null;
        }
    }

    /// <exception cref="ClusterException">A patch is not YAML.</exception>
    internal static HostPatches? KeptOn(HostPaths host) =>
        Directory.Exists(host.Patches) ? Read(host.Patches, _ => { }, problem => throw new ClusterException(problem)) : null;

    public static HostPatches Of(IEnumerable<(string Name, string Text)> files) =>
        new([
            .. from file in files.OrderBy(file => file.Name, StringComparer.Ordinal)
            let name = Name().Match(file.Name)
            select new PatchFile(file.Name, file.Text, name.Groups["target"].Value, TypeIn(name)),
        ]);

    public bool AreKeptOn(HostPaths host) => Files.SequenceEqual(KeptOn(host)?.Files ?? []);

    public void KeepOn(HostPaths host)
    {
        AtomicFile.Folder(host.Patches);
        foreach (var file in _files)
            AtomicFile.Write(Path.Combine(host.Patches, Path.GetFileName(file.Path)), file.Text, AtomicFile.Secret);
        foreach (
            var stale in Directory
                .GetFiles(host.Patches)
                .Where(kept =>
                    Name().IsMatch(Path.GetFileName(kept)) && _files.All(f => Path.GetFileName(f.Path) != Path.GetFileName(kept))
                )
        )
            AtomicFile.Delete(stale);
    }

    public IEnumerable<(string Name, string Text)> Files => _files.Select(file => (Path.GetFileName(file.Path), file.Text));

    internal bool Has(string target) => _files.Exists(file => file.Target == target);

    /// <exception cref="ClusterException">A patch does not fit, or spoils the manifest.</exception>
    internal JsonObject Apply(string target, JsonObject document)
    {
        foreach (var (path, text, _, type) in _files.Where(file => file.Target == target))
        {
            var file = ConfigurationFile.Parse(text, path);
            foreach (var patch in file.Documents)
                document = Apply(patch, type, target, document);
            file.Check(problems => new ClusterException(problems, 2));
        }
        return document;
    }

    private static JsonObject Apply(ConfigurationField patch, string type, string target, JsonObject document)
    {
        try
        {
            var patched = (type, patch.Value) switch
            {
                ("json", var steps) => JsonPatch.Apply(document, steps),
                // A KubeletConfiguration has no lists that are merged.
                (_, JsonObject fields) when type == "merge" || target == Kubelet => MergePatch.Apply(document, fields),
                (_, JsonObject fields) => StrategicMergePatch.Apply(document, fields, PodManifest.Schema),
                _ => throw new FormatException("it must have fields; a list of operations needs +json in the file's name"),
            };
            if (target != Kubelet)
                CheckManifest(patched, target);
            return patched;
        }
        catch (Exception wrong) when (wrong is StatusException or FormatException)
        {
            patch.Refuse($"the patch does not fit {target}: {wrong.Message.ReplaceLineEndings("")}");
            return document;
        }
    }

    private static void CheckManifest(JsonObject patched, string target)
    {
        var file = ConfigurationFile.Parse(YamlWriter.Write(patched), "the result");
        var pod = PodManifest.Fields(file.Document());
        file.Check(problems => new FormatException(problems));
        if (file.Warnings.Count > 0)
            throw new FormatException(string.Join("; ", file.Warnings));
        if (pod["spec"]?["containers"] is not JsonArray { Count: > 0 } containers || (string?)containers[0]!["name"] != target)
            throw new FormatException($"the first container must stay the one with the name {target}");
    }

    private static HostPatches Read(string folder, Action<string> warn, Action<string> refuse)
    {
        List<PatchFile> files = [];
        foreach (var path in Directory.GetFiles(folder).Order(StringComparer.Ordinal))
        {
            if (Name().Match(Path.GetFileName(path)) is not { Success: true } name)
            {
                warn(
                    $"{Path.GetFileName(path)} has no effect: a patch is named after etcd, kube-apiserver, "
                        + $"kube-controller-manager, kube-scheduler or {Kubelet}, and ends with .yaml or .json"
                );
                continue;
            }
            var text = ConfigurationFile.ReadText(path);
            var type = TypeIn(name);
            if (type is not ("json" or "merge" or "strategic"))
                refuse($"{path}: the type after + must be json, merge or strategic");
            try
            {
                ConfigurationFile.Parse(text, path).Check(problems => new FormatException(problems));
                files.Add(new(path, text, name.Groups["target"].Value, type));
            }
            catch (FormatException wrong)
            {
                refuse(wrong.Message.ReplaceLineEndings(""));
            }
        }
        return new(files);
    }

    private static string TypeIn(Match name) => name.Groups["type"].Success ? name.Groups["type"].Value : "strategic";

    [GeneratedRegex(
        @"^(?<target>etcd|kube-apiserver|kube-controller-manager|kube-scheduler|kubeletconfiguration)[^+]*(\+(?<type>[^.]*))?\.(json|yaml)$"
    )]
    private static partial Regex Name();

    private sealed record PatchFile(string Path, string Text, string Target, string Type);
}
