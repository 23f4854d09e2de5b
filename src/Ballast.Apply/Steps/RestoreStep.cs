using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Operations;
using Ballast.Backups.Volumes;
using k8s.Models;

namespace Ballast.Apply.Steps;

/// <summary>Makes the first control plane from a backup. The host notes each part, so a later run can go on.</summary>
internal sealed class RestoreStep(
    Inputs inputs,
    ClusterMachines machines,
    Survey survey,
    EtcdHostSteps etcd,
    IApplyProgress progress,
    TimeProvider time
)
{
    /// <summary>On disk, and always the same: an interrupted restore is finished only with the file that it began with.</summary>
    private const string Snapshot = "/var/lib/ballast/apply-snapshot.db";

    public async Task RunAsync(string name, CancellationToken cancel)
    {
        var machine = machines[name];
        var begun = survey.Hosts.First(h => h.Name == name).Facts!.Unfinished;
        var setup = HostSetup.Init(inputs.Restore?.Complete(inputs.File) ?? inputs.File, machine.Entry);
        // Until the data is back the cluster is empty, and their kubelets would take that as the order to stop every pod.
        await ControlSurvivorsAsync("stop", cancel);
        if (begun <= Unfinished.RestoreInit)
        {
            await machine.NoteAsync(Unfinished.RestoreInit, cancel);
            foreach (var file in inputs.Restore!.Pki)
                await machine.WriteAsync(file.Path, file.Text, file.Mode, cancel);
            await etcd.AdmitAsync(machine, cancel);
            await machine.RunWithAsync(setup.Arguments, setup.Yaml, cancel);
            // While the cluster is empty: the restore keeps a quarantine, so the data is never served without it.
            await QuarantineAsync(machine, cancel);
            if (!survey.HasEtcdHosts)
                await machine.UploadAsync(inputs.Restore.Snapshot, Snapshot, cancel);
            await machine.NoteAsync(Unfinished.RestoreData, cancel);
        }
        if (begun <= Unfinished.RestoreData)
        {
            if (survey.HasEtcdHosts)
                await RestoreEtcdHostsAsync(machine, cancel);
            else
                await machine.RunBallastAsync(["etcd", "snapshot", "restore", Snapshot, "--yes", "--root-dir=/"], cancel);
            await machine.NoteAsync(Unfinished.RestoreAddresses, cancel);
        }
        await machine.AskAsync(new ExemptRestore(IsExempt: true), cancel);
        // The run that began this may have seen no reason for one.
        if (begun > Unfinished.RestoreInit)
            await QuarantineAsync(machine, cancel);
        await machine.DeleteFileAsync(Snapshot, cancel);
        string[] survivors = [.. survey.Hosts.Where(host => host.Facts is { IsFinished: true }).Select(host => host.Name)];
        var volumes = inputs.Restore?.Volumes is { } sources ? new LostVolumes(sources, [.. FutureNodes()]) : null;
        await machine.AskAsync(new AdoptRestored(ClusterDocuments.Of(inputs.File.Cluster), survivors) { Volumes = volumes }, cancel);
        // Stores the new endpoint, and the roles that the backup of an older build lacks.
        await machine.RunWithAsync(setup.Arguments, setup.Yaml, cancel);
        await ControlSurvivorsAsync("start", cancel);
        await machine.NoteAsync(Unfinished.Nothing, cancel);
        machines.Agents.Acting = machine;
        await etcd.FinishAsync(cancel);
    }

    /// <summary>The hosts of the file, as far as it says what their Nodes will be.</summary>
    private IEnumerable<V1Node> FutureNodes()
    {
        V1Taint[] usual = [new() { Key = NodeRoles.ControlPlaneLabel, Effect = "NoSchedule" }];
        foreach (var host in machines.Hosts.Where(host => host.Entry.IsNode))
        {
            var labels = new Dictionary<string, string>(host.Entry.NodeLabels) { ["kubernetes.io/hostname"] = host.Name };
            var taints = host.Entry.Taints ?? (host.Entry.Role == ClusterFileRole.ControlPlane ? usual : []);
            yield return new()
            {
                Metadata = new() { Name = host.Name, Labels = labels },
                Spec = new() { Taints = [.. taints] },
            };
        }
    }

    /// <summary>Nobody uses the cluster yet, so it does no harm if a later run restores once more.</summary>
    private Task<bool> RestoreEtcdHostsAsync(Machine plane, CancellationToken cancel)
    {
        var hosts = machines.Only(host => host == plane || host.Entry.Role == ClusterFileRole.Etcd);
        var restore = new MachineRestore(hosts, new ProgressSteps(progress), time) { Confirm = null, ContinuesAny = true };
        return restore.RestoreAsync(inputs.Restore!.Snapshot, cancel);
    }

    private Task QuarantineAsync(Machine machine, CancellationToken cancel) =>
        survey.Restore?.WhyQuarantined is null ? Task.CompletedTask : machine.AskAsync(new BeginQuarantine(), cancel);

    /// <summary>Stops or starts the kubelets of the workers that have outlived the control planes. Their containers run on.</summary>
    private async Task ControlSurvivorsAsync(string verb, CancellationToken cancel)
    {
        foreach (var worker in survey.Hosts.Where(host => host is { Role: ClusterFileRole.Worker, Facts.IsFinished: true }))
        {
            if ((await machines[worker.Name].RunAsync(new("systemctl", verb, "kubelet"), cancel)).Failure is { } failure)
                throw new ClusterException($"cannot {verb} the kubelet of {worker.Name}: {failure}");
        }
    }
}
