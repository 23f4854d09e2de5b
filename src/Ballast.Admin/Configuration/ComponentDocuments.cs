using System.Net;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The KubeletConfiguration and KubeProxyConfiguration of a kubeadm file, which every host of the cluster gets.</summary>
/// <param name="CheckKubelet">Reports what the kubelet would say of its document. The executable joins the two.</param>
/// <param name="CheckProxy">The same for kube-proxy.</param>
public sealed record ComponentDocuments(Action<ConfigurationField> CheckKubelet, Action<ConfigurationField> CheckProxy)
{
    private const string PerHost = "each host sets its own";

    internal static ComponentDocuments Unchecked { get; } = new(field => field.AllowUnknownFields(), field => field.AllowUnknownFields());

    internal ClusterConfiguration AddTo(ClusterConfiguration cluster, KubeadmFile file) =>
        cluster with
        {
            KubeletConfiguration = Kubelet(file.Other("KubeletConfiguration"), cluster),
            ProxyConfiguration = Proxy(file.Other("KubeProxyConfiguration"), cluster),
        };

    private string? Kubelet(ConfigurationField document, ClusterConfiguration cluster)
    {
        if (document.Value is not { } fields)
            return null;
        CheckKubelet(document);
        document["address"].Ignore(PerHost, "0.0.0.0");
        document["staticPodPath"].Unsupported("the control plane's manifests are there", "/etc/kubernetes/manifests");
        document["authentication"]["x509"]["clientCAFile"].Ignore("the kubelet trusts the cluster's CA", "/etc/kubernetes/pki/ca.crt");
        document["containerRuntimeEndpoint"].Ignore("name the runtime in nodeRegistration.criSocket");
        document["cgroupRoot"].Ignore("set cgroup-root in nodeRegistration.kubeletExtraArgs", "/");
        document["podLogsDir"].Ignore("set log-dir in nodeRegistration.kubeletExtraArgs", "/var/log/pods");
        if (cluster.VerifiesKubelets && document["serverTLSBootstrap"].Flag() == false && !document["tlsCertFile"].IsSet)
            document["serverTLSBootstrap"].Warn("the API servers verify kubelets, so without tlsCertFile, kubectl logs and exec will fail");
        if (document["registerWithTaints"].Items().Count > 0)
            document["registerWithTaints"].Warn("is only for workers without nodeRegistration.taints");
        if (!cluster.DnsDisabled && document["clusterDNS"].Texts() is [_, ..] servers && !servers.Contains($"{cluster.DnsAddress}"))
            document["clusterDNS"].Warn($"lacks {cluster.DnsAddress}, where the cluster's DNS answers");
        if (document["clusterDomain"].Text() is { } domain && domain != cluster.DnsDomain)
            document["clusterDomain"].Warn($"differs from networking.dnsDomain, {cluster.DnsDomain}, which the cluster's DNS answers for");
        return YamlWriter.Write(fields);
    }

    private string? Proxy(ConfigurationField document, ClusterConfiguration cluster)
    {
        if (document.Value is not { } fields)
            return null;
        CheckProxy(document);
        if (cluster.ProxyDisabled)
            document["kind"].Warn("has no effect: proxy.disabled is set");
        document["bindAddress"].Ignore(PerHost, "0.0.0.0", "::");
        document["hostnameOverride"].Ignore(PerHost);
        document["clusterCIDR"].Ignore("networking.podSubnet counts", cluster.PodSubnet);
        document["clientConnection"]["kubeconfig"].Ignore("kube-proxy uses the kubelet's", "/var/lib/kube-proxy/kubeconfig.conf");
        document["healthzBindAddress"].Ignore("nodes probe each other at their own addresses, on port 10256", "0.0.0.0:10256", "0.0.0.0");
        if (IPEndPoint.TryParse(document["metricsBindAddress"].Text() ?? "", out var metrics) && metrics.Port is not (0 or 10249))
            document["metricsBindAddress"].Warn("the kubelet relays these metrics only from port 10249");
        return YamlWriter.Write(fields);
    }
}
