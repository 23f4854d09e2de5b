using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.ClusterDns;

namespace Ballast.Admin.Configuration;

/// <summary>Writes what a cluster knows of its <see cref="ClusterFile"/>. A setting goes to our own key, if it has one.</summary>
internal static class ClusterFileWriter
{
    public static string Write(ClusterFile file)
    {
        var cluster = file.Cluster;
        var kubeadms = YamlDocument.ParseAll((cluster with { Dns = DnsSettings.None, WireGuard = null }).Render())[0].Value!.AsObject();
        var endpoint = Take("controlPlaneEndpoint");
        var address = Take("virtualAddress");
        (string Key, JsonNode? Value)[] own =
        [
            ("name", ClusterName.IsValid(cluster.ClusterName) ? Take("clusterName") : null),
            ("hosts", new JsonArray([.. file.Hosts.Select(Host)])),
            ("virtualAddress", address),
            ("controlPlaneEndpoint", $"{address}".WithPort(cluster.ApiPort) == $"{endpoint}" ? null : endpoint),
            (BgpSettings.Field, Take(BgpSettings.Field)),
            ("kubernetesVersion", string.Join('.', $"{Take("kubernetesVersion")}".TrimStart('v').Split('.').Take(2))),
            (
                "networks",
                Map(
                    ("pods", cluster.PodSubnet),
                    ("services", cluster.ServiceSubnet),
                    ("dnsDomain", cluster.DnsDomain),
                    ("encryption", cluster.PodEncryption)
                )
            ),
            (DnsSettings.Field, cluster.Dns == DnsSettings.None ? null : cluster.Dns.ToJson()),
            ("loadBalancerServices", Take("loadBalancerServices")),
            .. KnownSettings.Own.Select(setting => (setting.Name, Take(setting.Name))),
            ("backups", Backups(file.Backups)),
            ("keyAlgorithm", Take("encryptionAlgorithm")),
            ("encryptSecrets", file.EncryptSecrets ? true : null),
            ("allowEvenEtcd", MembersOf(file) is > 0 and var members && members % 2 == 0 ? true : null),
        ];
        _ = (Take("networking"), Take("certificatesDir"));
        if (kubeadms["etcd"]?.ToJsonString() == $$$"""{"local":{"dataDir":"{{{ClusterConfiguration.DefaultEtcdDataDir}}}"}}""")
            _ = Take("etcd");
        string?[] documents =
        [
            // One at a time, because the writer sorts keys.
            string.Concat(own.Where(entry => entry.Value is not null).Select(entry => YamlWriter.Write(Map(entry)))),
            kubeadms.Any(field => field.Key is not ("apiVersion" or "kind")) ? YamlWriter.Write(kubeadms) : null,
            cluster.KubeletConfiguration,
            cluster.ProxyConfiguration,
        ];
        return string.Join("---\n", documents.OfType<string>().Select(text => text.TrimEnd('\n') + "\n"));

        JsonNode? Take(string key) => kubeadms.TryGetPropertyValue(key, out var value) && kubeadms.Remove(key) ? value : null;
    }

    private static int MembersOf(ClusterFile file) =>
        file.Hosts.Count(host => host.Role == ClusterFileRole.Etcd) is > 0 and var external ? external : file.EtcdMembers.Count();

    private static JsonObject Host(ClusterFileHost host) =>
        Map(
            ("name", host.Name),
            ("address", $"{host.Address}"),
            ("role", host.RoleName),
            ("zone", host.Zone),
            ("certSANs", host.CertSans is [] ? null : new JsonArray([.. host.CertSans.Select(name => (JsonNode)name)])),
            ("labels", host.Labels.Count == 0 ? null : Map([.. host.Labels.Select(label => (label.Key, (JsonNode?)label.Value))])),
            (
                "taints",
                host.Taints is null ? null : new JsonArray([.. host.Taints.Select(taint => (JsonNode)ClusterFileHost.TextOf(taint))])
            )
        );

    private static JsonObject Backups(BackupPlan plan) =>
        plan.Enabled
            ? Map(
                ("schedule", plan.Schedule),
                ("keep", plan.Keep),
                ("target", plan.Target),
                ("changeLog", ChangeLog(plan)),
                ("volumes", plan.Volumes ? true : null)
            )
            : Map(("enabled", false));

    private static JsonObject? ChangeLog(BackupPlan plan) =>
        plan.NamesChangeLog && plan.ChangeLog?.Texts() is var (age, size) ? Map(("maxAge", age), ("maxSize", size)) : null;

    private static JsonObject Map(params (string Key, JsonNode? Value)[] fields) =>
        new(fields.Where(field => field.Value is not null).Select(field => KeyValuePair.Create(field.Key, field.Value)));
}
