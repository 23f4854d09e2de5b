using System.Text.RegularExpressions;

namespace Ballast.Admin.Hosts;

/// <summary>
/// Whether Ballast has set up a host, or adopted it. A host of kubeadm has the same files at the same paths, so only their content can
/// tell. Every release has left this evidence, and one file that is lost does not take all of it away.
/// </summary>
public static partial class HostOwnership
{
    /// <summary>Upstream's kubelet would not start with it.</summary>
    private const string OwnKubeletFlag = "--static-pod-runtime-endpoint=";

    /// <summary>Releases up to 0.12.0 wrote its manifest on hosts of kubeadm too, so that one proves nothing.</summary>
    private const string BackupController = "backup-controller";

    private static readonly string[] Components = ["load-balancer", "etcd", "kube-apiserver", "kube-proxy"];

    /// <summary>A host of <c>up</c> has its kubelet's flags only in the supervisor's script.</summary>
    public static bool IsBallasts(HostPaths paths) =>
        TextOf(paths.KubeletFlags).Contains(OwnKubeletFlag, StringComparison.Ordinal)
        || TextOf(paths.Supervisor("kubelet")).Contains(OwnKubeletFlag, StringComparison.Ordinal)
        || Components.Any(component => OwnImage().IsMatch(TextOf(paths.Manifest(component))));

    /// <summary>Call it before a host is changed. It lets pass an empty machine, and one that has only certificates so far.</summary>
    /// <exception cref="ClusterException">Somebody else has set up a kubelet or a control plane here.</exception>
    public static void RefuseForeign(HostPaths paths)
    {
        if (!IsSetUp(paths) || IsBallasts(paths))
            return;
        var stray = paths.Manifest(BackupController);
        throw new ClusterException($"Ballast has not set up {(paths.Root == "/" ? "this host" : paths.Root)}, so it does not change it", 2)
        {
            Hint = File.Exists(stray)
                ? $"delete {stray}, which an earlier release has written: this host's kubelet would pull its image"
                : "to take over a host of kubeadm: ballast adopt --dry-run; to empty it: kubeadm reset",
        };
    }

    private static bool IsSetUp(HostPaths paths) =>
        File.Exists(paths.KubeletFlags)
        || (File.Exists(paths.KubeletConfig) && File.Exists(paths.Kubeconfig("kubelet.conf")))
        || Components.Select(paths.Manifest).Any(File.Exists);

    private static string TextOf(string file) => File.Exists(file) ? File.ReadAllText(file) : "";

    /// <summary>In the text, because a manifest that no longer parses is ours to repair.</summary>
    [GeneratedRegex("""image["']?: *["']?ballast/""")]
    private static partial Regex OwnImage();
}
