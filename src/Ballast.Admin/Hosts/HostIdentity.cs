using System.Net;
using Ballast.Admin.Files;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Hosts;

/// <summary>A host's identity, read from its files.</summary>
public static class HostIdentity
{
    /// <summary>A control plane has an API server.</summary>
    public static bool IsControlPlane(HostPaths paths) => File.Exists(paths.Manifest("kube-apiserver"));

    /// <summary>Whether the host has <c>admin.conf</c>, takes the change lock, and holds CAs' keys.</summary>
    public static bool IsAdministrator(HostPaths paths) => IsControlPlane(paths) || paths.IsWitness;

    /// <summary>The node name, from the user in the kubelet's kubeconfig; null if there is none.</summary>
    public static string? NodeName(HostPaths paths)
    {
        const string Prefix = "system:node:";
        var user = new KubeconfigDocument(ConfigurationFile.Read(paths.Kubeconfig("kubelet.conf"))).CurrentContext["user"].Text();
        return user?.StartsWith(Prefix, StringComparison.Ordinal) == true ? user[Prefix.Length..] : null;
    }

    /// <summary>That of its Node or, where only etcd runs, of its member; null if the host has not come that far.</summary>
    public static string? Name(HostPaths paths)
    {
        const string Flag = "--hostname-override=";
        return (paths.RunsOnlyEtcd || HasLostKubeconfig(paths)) && File.Exists(paths.KubeletFlags)
            ? KubeletDaemon.Kept(paths, "ballast").Command.LastOrDefault(f => f.StartsWith(Flag, StringComparison.Ordinal))?[Flag.Length..]
            : NodeName(paths);
    }

    /// <summary>
    /// A host that is still joining has no <c>kubelet.conf</c> either, but its kubelet has never had a Node. A worker whose only
    /// certificate was in that file does not count: it has to join again.
    /// </summary>
    public static bool HasLostKubeconfig(HostPaths paths) =>
        FileChecks.IsMissing(paths.Kubeconfig("kubelet.conf"))
        && File.Exists(Path.Combine(paths.KubeletData, "last-node.json"))
        && (IsControlPlane(paths) || File.Exists(paths.KubeletClientPair));

    /// <summary>The address that its kubelet was told to listen on; null if there is none.</summary>
    public static IPAddress? Address(HostPaths paths)
    {
        var file = ConfigurationFile.Read(paths.KubeletConfig);
        return IPAddress.TryParse(file.Document()["address"].Text(), out var found) ? found : null;
    }

    /// <exception cref="ClusterException">There is no host of a cluster below the root folder.</exception>
    public static Host Read(HostPaths paths)
    {
        // A slip in one of the two files must not be reported as a missing host.
        foreach (var path in new[] { paths.Kubeconfig("kubelet.conf"), paths.KubeletConfig })
        {
            if (!FileChecks.IsMissing(path) && ConfigurationFile.Read(path) is { IsReadable: true, Documents: [] } file)
                file.Check(problems => new ClusterException(problems));
        }
        return Name(paths) is { } name && Address(paths) is { } found
            ? new(name, found, paths)
            : throw new ClusterException(
                $"{paths.Root} does not hold a host's files: {paths.Kubeconfig("kubelet.conf")} or {paths.KubeletConfig} is missing"
            )
            {
                Hint = "run ballast init or ballast join first, or name the host's folder with --root-dir DIR",
            };
    }
}
