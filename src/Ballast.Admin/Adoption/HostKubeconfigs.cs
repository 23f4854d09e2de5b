using System.Text.Json.Nodes;
using Ballast.Admin.LoadBalancers;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Adoption;

/// <summary>Changes where a kubeconfig leads. Its credentials stay: the kubelet and <c>certs renew</c> replace them meanwhile.</summary>
internal static class HostKubeconfigs
{
    private const string ServerName = "tls-server-name";

    /// <summary>Those of the host's own components.</summary>
    public static IReadOnlyList<string> Names { get; } = ["kubelet.conf", "controller-manager.conf", "scheduler.conf"];

    public static string ServerOf(string path) => Open(path).CurrentCluster["server"].Text()!;

    /// <param name="user">Its new name; null to leave it. Ballast takes the node's name from that of the kubelet's user.</param>
    public static string Through(HostBalancer balancer, string path, string? user)
    {
        var kubeconfig = Open(path);
        var cluster = kubeconfig.CurrentCluster.Value!;
        var context = kubeconfig.CurrentContext.Value!;
        var credentials = kubeconfig.CurrentUser.Value!;
        (cluster["server"], cluster[ServerName]) = (balancer.Server, HostBalancer.ServerName);
        if (user is not null)
            (context["user"], credentials.Parent!["name"]) = (user, user);
        return YamlWriter.Write(kubeconfig.Root.Value!);
    }

    /// <summary>The file at <paramref name="path"/>, leading where <paramref name="original"/> does.</summary>
    public static string Back(string path, string original)
    {
        var kubeconfig = Open(path);
        var old = Open(original).CurrentCluster.Value!;
        var cluster = kubeconfig.CurrentCluster.Value!.AsObject();
        foreach (var field in new[] { "server", ServerName })
        {
            cluster.Remove(field);
            if (old[field] is { } value)
                cluster[field] = value.DeepClone();
        }
        return YamlWriter.Write(kubeconfig.Root.Value!);
    }

    private static KubeconfigDocument Open(string path)
    {
        var file = ConfigurationFile.Read(path);
        var kubeconfig = new KubeconfigDocument(file);
        _ = KubeconfigDocument.Server(kubeconfig.CurrentCluster);
        if (kubeconfig.CurrentUser.Value is not JsonObject)
            kubeconfig.CurrentUser.Refuse("the current context has no user");
        file.Check(problems => new ClusterException(problems));
        return kubeconfig;
    }
}
