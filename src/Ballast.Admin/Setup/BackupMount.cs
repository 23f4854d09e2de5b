using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Setup;

/// <summary>
/// The mount that a control plane's folder for backups is on. Without it they would go to the root disk, be proven there, and be lost with
/// the machine.
/// </summary>
public sealed class BackupMount(HostPaths host, string folder)
{
    private string RecordFile => Path.Combine(Path.GetDirectoryName(BackupSettings.KeyOn(host))!, "mount.json");

    private string Fstab => Path.Combine(host.Root, "etc/fstab");

    /// <exception cref="ClusterException">A mount is missing that the folder was on before, or that fstab has for it.</exception>
    public void Require()
    {
        // First, because looking at the folder is what makes an automount happen.
        var real = MountPoints.RealPath(folder);
        if (JsonFile.Find<Seen>(RecordFile) is { } seen && seen.Folder == folder && !MountTable.Contains(seen.MountPoint))
            throw Missing(seen.MountPoint, $"delete {RecordFile}");
        // By their names: a look at any other mount hangs if its server is down.
        var above = InFstab().Where(mount => MountPoints.Holds(mount, folder) || MountPoints.Holds(mount, real));
        if (above.FirstOrDefault(mount => !MountTable.Contains(mount)) is { } listed)
            throw Missing(listed, $"take it out of {Fstab}");
    }

    /// <summary>Records the mount that the folder is on now, unless the host cannot run without that.</summary>
    public void Record()
    {
        if (MountPoints.Of(folder) is var mount and not "/" && mount != MountPoints.Of(RecordFile))
            JsonFile.Keep(RecordFile, new Seen(folder, mount));
    }

    private IEnumerable<string> InFstab() =>
        from line in File.Exists(Fstab) ? File.ReadAllLines(Fstab) : []
        let fields = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
        where fields is [[not '#', ..], ['/', _, ..], ..]
        select fields[1].Replace(@"\040", " ", StringComparison.Ordinal);

    private ClusterException Missing(string mount, string toAccept) =>
        new($"the backup target {folder} cannot be used: {mount} is not mounted; mount it, or if it is gone for good, {toAccept}");

    internal sealed record Seen(string Folder, string MountPoint);
}
