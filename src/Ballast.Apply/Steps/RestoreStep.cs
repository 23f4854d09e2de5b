using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;

namespace Ballast.Apply.Steps;

/// <summary>Makes the first control plane from a backup. The host notes each part, so a later run can go on.</summary>
internal sealed class RestoreStep(Inputs inputs, Fleet fleet, Survey survey)
{
    /// <summary>On disk, and always the same: an interrupted restore is finished only with the file that it began with.</summary>
    private const string Snapshot = "/var/lib/ballast/apply-snapshot.db";

    public async Task RunAsync(string name, CancellationToken cancel)
    {
        var (entry, machine, _, _) = fleet[name];
        var (begun, setup) = (survey.Hosts.First(h => h.Name == name).Facts!.Unfinished, HostSetup.Init(inputs.File, entry));
        if (begun <= Unfinished.RestoreInit)
        {
            await machine.NoteAsync(Unfinished.RestoreInit, cancel);
            foreach (var file in inputs.Restore!.Pki)
                await machine.WriteAsync(file.Path, file.Text, file.Mode, cancel);
            await machine.RunWithAsync(setup.Arguments, setup.Yaml, cancel);
            await machine.UploadAsync(inputs.Restore.Snapshot, Snapshot, cancel);
            await machine.NoteAsync(Unfinished.RestoreData, cancel);
        }
        if (begun <= Unfinished.RestoreData)
        {
            await machine.RunAsync(["etcd", "snapshot", "restore", Snapshot, "--yes", "--root-dir=/"], cancel);
            await machine.NoteAsync(Unfinished.RestoreAddresses, cancel);
        }
        await machine.Host.DeleteFileAsync(Snapshot, cancel);
        string[] survivors = [.. survey.Hosts.Where(host => host.Facts is { IsFinished: true }).Select(host => host.Name)];
        await machine.AskAsync(new AdoptRestored(ClusterDocuments.Of(inputs.File.Cluster), survivors), cancel);
        // Stores the new endpoint, and the roles that the backup of an older build lacks.
        await machine.RunWithAsync(setup.Arguments, setup.Yaml, cancel);
        await machine.NoteAsync(Unfinished.Nothing, cancel);
        fleet.ControlPlane = machine;
    }
}
