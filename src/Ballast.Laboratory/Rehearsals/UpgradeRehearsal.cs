using Ballast.Admin;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Upgrades;
using Ballast.Backups;
using Ballast.Backups.Copies;
using Ballast.ComponentBase.Linux;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>Where the state of the cluster comes from.</summary>
public interface IRehearsalSource
{
    /// <summary>Provides <see cref="RehearsalFolder.Snapshot"/>.</summary>
    /// <returns>A few words on what it is.</returns>
    Task<string> FetchSnapshotAsync(RehearsalFolder folder, CancellationToken cancel);

    /// <summary>Asked only for a snapshot with encrypted objects.</summary>
    /// <returns>The path of the cluster's EncryptionConfiguration; null if it is not known.</returns>
    Task<string?> FetchKeysAsync(RehearsalFolder folder, CancellationToken cancel);
}

/// <summary>
/// The part of a rehearsal that has a network. It fetches the cluster's state into a private folder, has an isolated process do the rest
/// (<see cref="IsolatedRehearsal"/>), and removes the folder however that ends.
/// </summary>
/// <param name="command">Starts that process, when the folder's path is appended.</param>
public sealed class UpgradeRehearsal(IReadOnlyList<string> command, ISteps steps)
{
    /// <exception cref="ClusterException">The rehearsal could not be carried out. That is no verdict on the upgrade.</exception>
    public async Task<RehearsalReport> RunAsync(IRehearsalSource source, ConfigurationChange change, CancellationToken cancel)
    {
        var folder = new RehearsalFolder(ScratchFolder.Make(Path.GetTempPath()));
        try
        {
            var isolation = await PrepareAsync(folder, cancel);
            await steps.RunAsync("Fetch the backup", token => FetchAsync(source, folder, token), cancel);
            folder.Write(RehearsalRequest.Of(change));
            var code = await isolation.RunAsync([.. command, folder.Path], cancel);
            return folder.Find<RehearsalReport>()
                ?? throw folder.Find<RehearsalFailure>()?.ToException()
                    ?? new ClusterException($"the copy's process ended with the exit code {code}, and without a report");
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            throw new ClusterException("interrupted; the copy is removed", 130);
        }
        finally
        {
            Directory.Delete(folder.Path, recursive: true);
        }
    }

    private async Task<Isolation> PrepareAsync(RehearsalFolder folder, CancellationToken cancel)
    {
        // The copy could not download them.
        await new MachinePackages(steps.Warn).EnsureAsync(
            Environment.IsPrivilegedProcess ? [.. MachinePackages.ForEtcd, "iproute2"] : MachinePackages.ForEtcd,
            cancel
        );
        return await Isolation.ForAsync(folder.Path, cancel);
    }

    private static async Task<string> FetchAsync(IRehearsalSource source, RehearsalFolder folder, CancellationToken cancel)
    {
        var found = await source.FetchSnapshotAsync(folder, cancel);
        var snapshot = await SnapshotCopy.OpenAsync(folder.Snapshot, cancel);
        if (snapshot.NeedsKeys)
            AtomicFile.Write(folder.Keys, snapshot.KeysFrom(await source.FetchKeysAsync(folder, cancel)), AtomicFile.Secret);
        else
            File.Delete(folder.Keys);
        return found;
    }
}

/// <summary>A <see cref="ClusterException"/> on its way back from the isolated process.</summary>
internal sealed record RehearsalFailure(string Message, string? Hint, int ExitCode)
{
    public ClusterException ToException() => new(Message, ExitCode) { Hint = Hint };
}
