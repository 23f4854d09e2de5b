using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.SelfRepair;

namespace Ballast.Admin.Adoption;

/// <summary>Whether a host's etcd member can change hands with its data. None of these checks can be ignored.</summary>
internal static class MemberChecks
{
    /// <summary>Another minor version would change the data's format, and with it the way back.</summary>
    public static void ToBallast(string? running, string? installed, AdoptionNotes notes)
    {
        if (running is null)
            notes.Refuse("Etcd", "this host's etcd member is not healthy");
        else if (MinorOf(installed) != MinorOf(running))
            notes.Refuse(
                "EtcdVersion",
                $"the member runs etcd {running} and becomes a process of this machine, which has {installed ?? "none"}. Install etcd "
                    + $"{MinorOf(running)}: ballast install-packages --archives DIR {string.Join(' ', MachinePackages.ForEtcd)}"
            );
        else if (installed != running)
            notes.Note("etcd", $"version {running}", SettingOutcome.Changed, installed!);
    }

    /// <summary>
    /// Without data, kubeadm's manifest of the first control plane would found an empty cluster. The record says where the data is: an
    /// interrupted run may have removed the host's own files.
    /// </summary>
    public static void ToKubeadm(HostPaths paths, AdoptionRecord record, string? version, AdoptionNotes notes)
    {
        var adopted = new MemberManifest(record.Manifests.Single(manifest => manifest.Path == paths.Manifest("etcd")).Text, paths);
        // Upstream's kubelet would not finish it, and leave the damaged data or a learner.
        if (RepairJournal.Exists(paths))
            notes.Refuse("Etcd", "this host's member is being repaired. Wait until ballast status shows it healthy");
        else if (!adopted.HasLog)
            notes.Refuse("Etcd", "this host's member has no data. First: ballast etcd replace");
        if (version is not null && MinorOf(version) != MinorOf(record.EtcdVersion))
            notes.Refuse("EtcdVersion", $"etcd has been upgraded to {version}, and kubeadm's manifest has {record.EtcdVersion}");
    }

    private static Version? MinorOf(string? etcd) => EtcdVersions.Parse(etcd ?? "") is { } version ? EtcdVersions.MinorOf(version) : null;
}
