using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ApiMachinery.Patches;
using Ballast.ApiMachinery.Yaml;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>
/// The shared kubelet configuration: the ConfigMap <c>kube-system/kubelet-config</c>, with the paths of a standalone machine. A joining
/// host adds its own settings.
/// </summary>
public static partial class SharedKubeletConfiguration
{
    public const string MapName = "kubelet-config";

    private const string Key = "kubelet";

    /// <summary>Without one, a single pod can take all process ids of its host, and no component there can start a thread.</summary>
    private const string PidsLimit = "podPidsLimit: 4096";

    /// <summary>What <c>init</c> was given, over the defaults.</summary>
    /// <param name="present">What the host or cluster has; null if it is new. Pods without a limit get none unasked.</param>
    public static string Default(ClusterConfiguration cluster, string? present = null)
    {
        var defaults = Defaults(cluster) + (present is null || HasPidsLimit().IsMatch(present) ? $"{PidsLimit}\n" : "");
        return cluster.KubeletConfiguration is { } given ? YamlWriter.Write(MergePatch.Apply(Fields(defaults), Fields(given))) : defaults;
    }

    public static bool RequestsServingCertificates(ClusterConfiguration cluster) =>
        Fields(Default(cluster))["serverTLSBootstrap"]?.ToString() == "true";

    /// <summary>Whether a stored one says what this cluster's would. An older build has stored fewer defaults.</summary>
    internal static bool Matches(string? stored, ClusterConfiguration cluster) =>
        JsonNode.DeepEquals(Fields(Default(cluster with { KubeletConfiguration = stored }, stored)), Fields(Default(cluster, stored)));

    private static string Defaults(ClusterConfiguration cluster) =>
        $"""
            apiVersion: kubelet.config.k8s.io/v1beta1
            kind: KubeletConfiguration
            authentication:
              anonymous:
                enabled: false
              x509:
                clientCAFile: /etc/kubernetes/pki/ca.crt
            authorization:
              mode: Webhook
            clusterDNS:
            - {cluster.DnsAddress}
            clusterDomain: {cluster.DnsDomain}
            port: 10250
            rotateCertificates: true
            staticPodPath: /etc/kubernetes/manifests
            {(cluster.HasCisProfile ? CisProfile.KubeletFields : "")}
            """;

    internal static V1ConfigMap NewMap(ClusterConfiguration cluster, string? present) =>
        new()
        {
            Metadata = new() { Name = MapName, NamespaceProperty = "kube-system" },
            Data = new Dictionary<string, string> { [Key] = Default(cluster, present) },
        };

    /// <summary>Null if the cluster has none.</summary>
    public static async Task<string?> FindAsync(ApiClient client, CancellationToken cancel) =>
        (await client.Resources<V1ConfigMap>().FindAsync("kube-system", MapName, cancel))?.Data?.TryGetValue(Key, out var text) == true
            ? text
            : null;

    /// <summary>The file of a host.</summary>
    /// <exception cref="ClusterException">It is not a kubelet configuration.</exception>
    internal static string On(Host host, string shared, HostPatches? patches = null)
    {
        var fields = Fields(shared);
        fields["address"] = host.Address.ToString();
        fields["staticPodPath"] = host.Paths.Manifests;
        if (fields["authentication"] is JsonObject ways && ways["x509"] is JsonObject certificate)
            certificate["clientCAFile"] = host.Paths.Pki("ca.crt");
        return YamlWriter.Write(patches?.Apply(HostPatches.Kubelet, fields) ?? fields);
    }

    /// <summary>The reverse of <see cref="On"/>: a host's file without what is only that host's.</summary>
    internal static string Of(HostPaths paths)
    {
        var fields = Fields(ConfigurationFile.ReadText(paths.KubeletConfig));
        fields.Remove("address");
        fields.Remove("staticPodPath");
        (fields["authentication"]?["x509"] as JsonObject)?.Remove("clientCAFile");
        return YamlWriter.Write(fields);
    }

    private static JsonObject Fields(string text)
    {
        var file = ConfigurationFile.Parse(text, $"the ConfigMap kube-system/{MapName}");
        var document = file.Document("KubeletConfiguration", "kubelet.config.k8s.io/v1beta1").AllowUnknownFields();
        file.Check(problems => new ClusterException(problems));
        return document.Value!.AsObject();
    }

    /// <summary>In the text, because a host's file that does not parse is about to be replaced.</summary>
    [GeneratedRegex("""^["']?podPidsLimit["']?: *[1-9]""", RegexOptions.Multiline)]
    private static partial Regex HasPidsLimit();
}
