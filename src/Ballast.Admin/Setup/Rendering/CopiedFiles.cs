using System.Security.Cryptography;
using Ballast.Admin.Configuration;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Setup.Rendering;

/// <summary>
/// The files that a cluster's file brings to a host. The host lists them, so that those which leave the file can be deleted.
/// </summary>
public sealed class CopiedFiles(HostPaths paths)
{
    private string List => Path.Combine(paths.Settings, "copied-files.json");

    /// <summary>Whether the host has it with this hash, and on its list.</summary>
    public bool IsCurrent(string path, string hash, UnixFileMode mode) =>
        HashOnHost(path) == hash && Read().GetValueOrDefault(path) == hash && !FileChecks.IsMoreOpen(OnHost(path), mode);

    /// <summary>Whether somebody has changed it since it was copied.</summary>
    public bool IsEdited(string path) => Read().TryGetValue(path, out var copied) && HashOnHost(path) is { } hash && hash != copied;

    /// <summary>Whether a copy with this hash would replace what somebody else has written.</summary>
    public bool WouldOverwrite(string path, string hash) =>
        HashOnHost(path) is { } present && present != hash && present != Read().GetValueOrDefault(path);

    public void Write(IEnumerable<HostFile> files)
    {
        var list = Read();
        foreach (var file in files)
        {
            list[file.Path] = FileChecks.HashOf(file.Text);
            JsonFile.Keep(List, list);
            AtomicFile.Write(OnHost(file.Path), file.Text, file.Mode);
        }
    }

    public IReadOnlyList<string> Except(IEnumerable<string> wanted) => [.. Read().Keys.Except(wanted)];

    /// <summary>One that was edited stays, as the administrator's.</summary>
    public void Remove(string path)
    {
        // containerd prefers even an empty folder of a registry to its _default.
        if (!IsEdited(path))
            AtomicFile.DeleteWithFolder(OnHost(path));
        var list = Read();
        list.Remove(path);
        if (list.Count > 0)
            JsonFile.Keep(List, list);
        else
            AtomicFile.Delete(List);
    }

    internal bool Has(string path) => Read().ContainsKey(path);

    private SortedDictionary<string, string> Read() => new(JsonFile.Find<Dictionary<string, string>>(List) ?? [], StringComparer.Ordinal);

    private string? HashOnHost(string path) =>
        File.Exists(OnHost(path)) ? Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(OnHost(path)))) : null;

    private string OnHost(string path) => Path.Join(paths.Root, path);
}
