using System.Text;
using Ballast.Admin;
using Ballast.Admin.Manifests;
using Ballast.Apply.Agent;
using Ballast.Apply.Machines;
using Ballast.Backups;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Operations;

/// <summary>Brings snapshots from the control planes to this machine.</summary>
public sealed class MachineSnapshots(ClusterMachines machines)
{
    public static bool IsName(string text) => Backup.NameOf(Backup.ManifestOf(text)) == text;

    /// <summary>Takes a new snapshot. The file is either complete and verified, or absent.</summary>
    /// <returns>The file, and the control plane that took it.</returns>
    public Task<(SnapshotFile File, string From)> SaveAsync(string path, CancellationToken cancel) => MakeAsync(path, ["save"], cancel);

    /// <summary>The same for <c>etcd snapshot export</c> with these flags.</summary>
    public Task<(SnapshotFile File, string From)> ExportAsync(string path, string[] flags, CancellationToken cancel) =>
        MakeAsync(path, ["export", .. flags], cancel);

    private async Task<(SnapshotFile File, string From)> MakeAsync(string path, string[] command, CancellationToken cancel)
    {
        // The folder goes however the command ends.
        var saveScript = EmbeddedScript.Read(typeof(MachineSnapshots), "save-snapshot.sh");
        path = Path.GetFullPath(path);
        if (File.Exists(path))
            throw new ClusterException($"{path} already exists: backups are never overwritten") { Hint = "choose another name" };
        var host = await machines.AnyControlPlaneAsync(cancel);
        return (await SnapshotFile.CreateAsync(path, WriteAsync, before: null, cancel), host.Name);

        Task WriteAsync(Stream file, CancellationToken token) =>
            host.Ballast.PipeAsync(
                new("sh", ["-ec", saveScript, "sh", .. command]) { Timeout = TimeSpan.FromHours(6) },
                Stream.Null,
                file,
                token
            );
    }

    /// <param name="snapshot">A file on this machine, or the name of a scheduled backup.</param>
    /// <exception cref="ClusterException">No control plane has such a backup.</exception>
    internal async Task<LocalSnapshot> FetchAsync(string snapshot, CancellationToken cancel)
    {
        if (File.Exists(snapshot) || !IsName(snapshot))
            return new(snapshot, null);
        var (host, path) = await machines.AskAnyControlPlaneAsync((host, token) => PathOnAsync(host, snapshot, token), cancel);
        if (path is not null)
            return await DownloadAsync(host, path, cancel);
        var fetched = Path.Combine(host.Paths.RestoreFolder, "fetched", $"{snapshot}.db");
        try
        {
            await host.Ballast.AskAsync(new FetchSnapshot(snapshot, fetched), cancel);
            return await DownloadAsync(host, fetched, cancel);
        }
        finally
        {
            await host.DeleteFileAsync(fetched, CancellationToken.None);
        }
    }

    private static async Task<LocalSnapshot> DownloadAsync(Machine host, string path, CancellationToken cancel)
    {
        var folder = Directory.CreateTempSubdirectory("ballast-snapshot-");
        var local = new LocalSnapshot(Path.Combine(folder.FullName, Path.GetFileName(path)), folder);
        try
        {
            foreach (var name in SnapshotInput.NamesOf(path))
            {
                await using (var file = File.Create(local.Path))
                    if (!await host.DownloadAsync(name, file, cancel))
                        continue;
                await new SnapshotInput(local.Path) { Name = $"{name} on {host.Name}" }.UnpackInPlaceAsync(cancel);
                return local;
            }
            throw new ClusterException($"{host.Name} has no {path}");
        }
        catch
        {
            local.Dispose();
            throw;
        }
    }

    /// <returns>Null if the backup is in a bucket, or encrypted.</returns>
    private async Task<string?> PathOnAsync(Machine host, string name, CancellationToken cancel)
    {
        var manifest = await host.ReadFileAsync(host.Paths.Manifest(BackupSettings.Component), cancel);
        var settings = manifest is null ? null : BackupSettings.Of(ManifestDifference.Parse(Encoding.UTF8.GetString(manifest)));
        var backups = settings is null ? [] : await host.Ballast.AskAsync<Listed[]>(["etcd", "snapshot", "list"], cancel);
        return Array.Find(backups, backup => backup.Name == name) is { } found
            ? (settings!.IsFolder && Path.GetExtension(found.File) == ".db" ? Path.Combine(settings.Target, found.File) : null)
            : throw new ClusterException($"{host.Name} has no backup {name}") { Hint = $"ballast etcd snapshot list{machines.Flags}" };
    }

    internal sealed record Listed(string Name, string File);
}

/// <param name="Copy">The folder to delete afterwards; null for the user's own file.</param>
internal sealed record LocalSnapshot(string Path, DirectoryInfo? Copy) : IDisposable
{
    public void Dispose() => Copy?.Delete(recursive: true);
}
