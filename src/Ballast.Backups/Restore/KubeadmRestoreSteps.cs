using Ballast.Admin.Manifests;

namespace Ballast.Backups.Restore;

/// <summary>What the operator of a kubeadm cluster does with the folders of a <see cref="KubeadmRestore"/>.</summary>
/// <param name="id">Is in the names of all folders of this restore.</param>
/// <param name="folder">Has a folder for each member.</param>
/// <param name="revision">The restored cluster begins with it.</param>
public sealed class KubeadmRestoreSteps(
    ControlPlaneLayout layout,
    string id,
    string folder,
    IReadOnlyList<(string Name, string PeerUrl)> members,
    long revision
)
{
    private const string Components = "etcd kube-apiserver kube-controller-manager kube-scheduler";

    /// <summary>A step that is run twice, or on a host that has not got its data, must not take the present data away.</summary>
    public string Text()
    {
        var paths = layout.PathsWithEtcd;
        var data = Quoted(paths.EtcdData);
        var manifests = paths.Manifests;
        var arrived = $"/var/lib/etcd-restore-{id}";
        var stopped = $"{paths.Kubernetes}/stopped-for-restore";
        var copies = members.Select(member => $"     {CopyCommand(member.Name, member.PeerUrl, arrived)}");
        return $"""
            The data of {members.Count} etcd members is in {folder}, from revision {revision} on.
            Nothing in the cluster has changed. To restore it, do this as root. All that was written after the snapshot will be lost.

            1. On this host, give each member its data:
            {string.Join('\n', copies)}
            2. On every control plane, stop the components. Finish this on all of them before you go on:
                 mkdir -p {stopped}
                 for name in {Components}; do [ ! -e {manifests}/$name.yaml ] || mv {manifests}/$name.yaml {stopped}; done
                 while pidof {Components} >/dev/null; do sleep 2; done
            3. On every control plane, exchange the data, and start the components:
                 mkdir -p {data}/member
                 ls -d {arrived}/member &&
                   mv -T {data}/member {data}/member.before-{id} &&
                   mv {arrived}/member {data} &&
                   mv {stopped}/*.yaml {manifests} &&
                   rmdir {stopped} {arrived}
            4. On this host, when the API answers:
                 ballast status{paths.Flags}

            Afterwards, delete {folder}, which has every Secret. Each host keeps its old data in {data}/member.before-{id}.
            """;
    }

    private static string Quoted(string word) =>
        word.All(c => char.IsAsciiLetterOrDigit(c) || "/._-@:".Contains(c))
            ? word
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private string CopyCommand(string name, string peerUrl, string arrived) =>
        peerUrl == layout.FlagOf("etcd", "initial-advertise-peer-urls")
            ? $"cp -aT {folder}/{name} {arrived}"
            : $"scp -rp {folder}/{name} {Quoted($"root@{new Uri(peerUrl).Host}:{arrived}")}";
}
