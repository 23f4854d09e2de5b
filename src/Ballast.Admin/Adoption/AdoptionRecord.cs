using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ballast.Admin.Hosts;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Adoption;

[JsonConverter(typeof(JsonStringEnumConverter<AdoptionStage>))]
internal enum AdoptionStage
{
    /// <summary>Everything of kubeadm still runs.</summary>
    Planned,

    /// <summary>The cluster has what the host needs. From here on the API may be down.</summary>
    Switching,
    Adopted,
    Undoing,
}

internal sealed record AdoptedFile(string Path, string Text);

/// <summary>
/// All that it takes to finish an adoption or to take it back, without the API or upstream's kubelet. It is written before the first
/// change, after copies of the files that are replaced.
/// </summary>
/// <param name="Cluster">The ClusterConfiguration.</param>
/// <param name="Kubelet">The command of Ballast's.</param>
/// <param name="Files">What is written before the kubelet starts.</param>
/// <param name="Manifests">What is written after.</param>
internal sealed record AdoptionRecord(
    string Node,
    string Address,
    bool IsControlPlane,
    string Cluster,
    IReadOnlyList<string> Kubelet,
    IReadOnlyList<AdoptedFile> Files,
    IReadOnlyList<AdoptedFile> Manifests
)
{
    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { WriteIndented = true, RespectRequiredConstructorParameters = true }
    );

    public AdoptionStage Stage { get; init; }

    /// <summary>That of the member in kubeadm's image; null without one.</summary>
    public string? EtcdVersion { get; init; }

    /// <summary>The client URLs of a stacked etcd.</summary>
    public IReadOnlyList<Uri> Members { get; init; } = [];

    /// <summary>The proxy of upstream's kubelet.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    public static string FolderOn(HostPaths paths) => Path.Combine(paths.Settings, "adoption");

    /// <summary>Where the file is kept as kubeadm had it. There is none if kubeadm had no such file.</summary>
    public static string OriginalOf(HostPaths paths, string file) => Path.Combine(FolderOn(paths), Path.GetRelativePath(paths.Root, file));

    public static AdoptionRecord? Find(HostPaths paths)
    {
        try
        {
            return File.Exists(FileOn(paths)) ? Json.Deserialize<AdoptionRecord>(File.ReadAllText(FileOn(paths))) : null;
        }
        catch (JsonException damaged)
        {
            throw new ClusterException($"{FileOn(paths)} is damaged: {damaged.Message}") { Hint = "kubeadm's files are kept beside it" };
        }
    }

    /// <summary>The record goes first: copies without it count for nothing.</summary>
    public static void Forget(HostPaths paths)
    {
        if (!Directory.Exists(FolderOn(paths)))
            return;
        File.Delete(FileOn(paths));
        Directory.Delete(FolderOn(paths), recursive: true);
    }

    public Host HostOn(HostPaths paths) => new(Node, IPAddress.Parse(Address), paths);

    /// <summary>Every file that the adoption writes, but the manifests.</summary>
    public IEnumerable<string> FilesOn(HostPaths paths) =>
        [.. Files.Select(file => file.Path), paths.KubeletFlags, paths.DaemonEnvironment, KubeletUnit.FileOn(paths)];

    /// <summary>Copies what will be replaced, and writes the record.</summary>
    public AdoptionRecord Begin(HostPaths paths)
    {
        Forget(paths);
        AtomicFile.Folder(FolderOn(paths));
        foreach (var file in FilesOn(paths).Concat(Manifests.Select(manifest => manifest.Path)).Where(File.Exists))
            AtomicFile.Write(OriginalOf(paths, file), File.ReadAllText(file), File.GetUnixFileMode(file));
        return At(AdoptionStage.Planned, paths);
    }

    /// <summary>What the stage before has written is on disk first, and the record before anything that follows.</summary>
    public AdoptionRecord At(AdoptionStage stage, HostPaths paths)
    {
        var next = this with { Stage = stage };
        AtomicFile.SyncAll();
        AtomicFile.Write(FileOn(paths), Json.Serialize(next), AtomicFile.Secret);
        AtomicFile.SyncAll();
        return next;
    }

    private static string FileOn(HostPaths paths) => Path.Combine(FolderOn(paths), "record.json");
}
