using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.ApiMachinery.Patches;
using Ballast.ApiMachinery.Yaml;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Tests.Rendering;

/// <summary>Cluster files with any choice of settings, and the files that those name.</summary>
internal sealed class SampleFiles : IDisposable
{
    private const string Base = "{name: prod, hosts: [{name: cp1, address: 10.0.0.11, role: control-plane}]}";
    private const string Flag = "extraArgs: [{name: v, value: '2'}]";

    /// <summary>By the name that a plan has for it. A key with a capital stands for that kind of document.</summary>
    private static readonly Dictionary<string, string> Written = new()
    {
        ["clusterName"] = "name: other",
        ["kubernetesVersion"] = "kubernetesVersion: '1.36'",
        ["podSubnet"] = "networks: {pods: 10.32.0.0/16}",
        ["serviceSubnet"] = "networks: {services: 10.48.0.0/16}",
        ["dnsDomain"] = "networks: {dnsDomain: prod.local}",
        ["dns"] = "dns: {forwarders: [10.0.0.2], stubZones: {a.test: [10.0.0.3]}, hosts: {b.test: 10.0.0.5}, rewrites: {c.test: d.test}}",
        ["cache"] = "dns: {cache: {size: 5, maxTTL: 5s}}",
        ["coreDNS"] = "dns: {coreDNS: 'example.com/coredns:1'}",
        ["loadBalancerServices"] = "loadBalancerServices: {enabled: true, pool: [10.0.0.200]}",
        ["virtualAddressGracePeriod"] = "virtualAddressGracePeriod: 3s",
        ["fencing"] = "fencing: {command: power-off}",
        ["encryptionAlgorithm"] = "keyAlgorithm: RSA-2048",
        ["mirrors"] = "registries: {a.test: {mirrors: ['https://mirror.test'], caFile: secret}}",
        ["login"] = "registries: {b.test: {username: ci, passwordFile: secret}}",
        ["apiServer.certSANs"] = "ClusterConfiguration: {apiServer: {certSANs: [api.test, '*.api.test', 192.0.2.1]}}",
        ["serverCertSANs"] = "ClusterConfiguration: {etcd: {local: {serverCertSANs: [etcd.test]}}}",
        ["peerCertSANs"] = "ClusterConfiguration: {etcd: {local: {peerCertSANs: [peer.test]}}}",
        ["dataDir"] = "ClusterConfiguration: {etcd: {local: {dataDir: /data/etcd}}}",
        ["etcd.external"] = "ClusterConfiguration: {etcd: {external: {endpoints: ['https://e:1'], caFile: /a, certFile: /b, keyFile: /c}}}",
        ["extraArgs"] = $$"""ClusterConfiguration: {apiServer: { {{Flag}} }, controllerManager: { {{Flag}} }, scheduler: { {{Flag}} } }""",
        ["etcd.extraArgs"] = "ClusterConfiguration: {etcd: {local: {extraArgs: [{name: snapshot-count, value: '5'}]}}}",
        ["extraEnvs"] = "ClusterConfiguration: {scheduler: {extraEnvs: [{name: A, value: b}]}}",
        ["extraVolumes"] = "ClusterConfiguration: {scheduler: {extraVolumes: [{name: a, hostPath: /srv, mountPath: /srv}]}}",
        ["forwardRules"] = "ClusterConfiguration: {podNetwork: {forwardRules: none}}",
        ["podNetwork.disabled"] = "ClusterConfiguration: {podNetwork: {disabled: true}}",
        ["dns.disabled"] = "ClusterConfiguration: {dns: {disabled: true}}",
        ["proxy.disabled"] = "InitConfiguration: {skipPhases: [addon/kube-proxy]}",
        ["port"] = "InitConfiguration: {localAPIEndpoint: {bindPort: 7443}}",
        ["criSocket"] = "InitConfiguration: {nodeRegistration: {criSocket: 'unix:///run/crio/crio.sock'}}",
        ["kubeletExtraArgs"] = "InitConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: v, value: '2'}]}}",
        ["patches"] = "InitConfiguration: {patches: {directory: patches}}",
        ["maxPods"] = "KubeletConfiguration: {maxPods: 50}",
        ["resolvConf"] = "KubeletConfiguration: {resolvConf: /etc/other.conf}",
        ["metricsBindAddress"] = "KubeProxyConfiguration: {metricsBindAddress: 0.0.0.0}",
        ["conntrack"] = "KubeProxyConfiguration: {conntrack: {maxPerCore: 0}}",
    };

    private readonly TemporaryFolder _folder = new();

    public SampleFiles()
    {
        Write("secret", "secret");
        Write("patches/kube-scheduler.yaml", "{metadata: {annotations: {team: a}}, spec: {terminationGracePeriodSeconds: 9}}");
        Write("patches/etcd+json.yaml", "[{op: add, path: /spec/containers/0/command/-, value: --log-level=warn}]");
        Write("patches/kubeletconfiguration.yaml", "podPidsLimit: 999");
    }

    /// <summary>Keys that are not rendered for a host, by what follows them instead. Each has its own tests.</summary>
    public static IReadOnlyDictionary<string, string> Elsewhere { get; } =
        new Dictionary<string, string>
        {
            [nameof(Planner)] = "hosts networks.mtu packages encryptSecrets",
            [nameof(EndpointPlanner)] = "virtualAddress controlPlaneEndpoint",
            [nameof(BgpPlanner)] = "bgp",
            [nameof(WireGuardPlanner)] = "networks.encryption",
            [nameof(BackupPlanner)] = "backups",
            [nameof(MonitoringPlanner)] = "monitoring",
            [nameof(AddOnPlanner)] = "manifests charts images ingress",
            ["the command itself"] = "ssh allowEvenEtcd healthChecks",
            ["up"] = "controlPlanes workers zones topology loadBalancer network runtime routedZones dualStack tracing",
        };

    /// <summary>Those of the schema, by paths like <c>dns.cache.size</c>.</summary>
    public static IReadOnlyList<(string Path, JsonNode Schema)> Leaves { get; } =
    [.. LeavesOf("", JsonNode.Parse(ClusterFileTexts.Schema)!["else"]!)];

    /// <summary>A switch or a choice of the schema needs no sample.</summary>
    public static IReadOnlyDictionary<string, string> Settings { get; } =
        Written
            .Concat(
                from leaf in Leaves
                where !leaf.Path.Contains('.', StringComparison.Ordinal) && !Written.Values.Any(sample => Sets(sample, leaf.Path))
                let value = $"{leaf.Schema["type"]}" == "boolean"
                    ? $"{leaf.Schema["default"]}" == "false"
                    : leaf.Schema["enum"]?.AsArray()[^1]
                where value is not null
                select KeyValuePair.Create(leaf.Path, $"{leaf.Path}: {value}")
            )
            .ToDictionary();

    public static bool Sets(string sample, string path) =>
        path.Split('.').Aggregate((JsonNode?)Parse(sample), (node, key) => key == "*" ? node?.AsObject().First().Value : node?[key])
            is not null;

    public void Dispose() => _folder.Dispose();

    /// <param name="settings">Names of <see cref="Settings"/>, or YAML like theirs.</param>
    public ClusterFile With(params IEnumerable<string> settings)
    {
        var all = settings.Aggregate(Parse(Base), (file, name) => MergePatch.Apply(file, Parse(Settings.GetValueOrDefault(name, name))));
        List<JsonNode> documents = [all];
        foreach (var (kind, document) in all.Where(entry => char.IsUpper(entry.Key[0])).ToList())
        {
            all.Remove(kind);
            document!["kind"] = kind;
            document["apiVersion"] = kind switch
            {
                "KubeletConfiguration" => "kubelet.config.k8s.io/v1beta1",
                "KubeProxyConfiguration" => "kubeproxy.config.k8s.io/v1alpha1",
                _ => "kubeadm.k8s.io/v1beta4",
            };
            documents.Add(document);
        }
        return ClusterFile.Read(Write("cluster.yaml", string.Join("---\n", documents.Select(document => YamlWriter.Write(document)))));
    }

    public string Write(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        AtomicFile.Write(path, text, AtomicFile.Secret, syncs: false);
        return path;
    }

    private static JsonObject Parse(string yaml) => YamlDocument.ParseAll(yaml)[0].Value!.AsObject();

    private static IEnumerable<(string, JsonNode)> LeavesOf(string path, JsonNode schema) =>
        Elsewhere.Values.Any(keys => keys.Split(' ').Contains(path)) ? []
        : schema["properties"] is JsonObject fields
            ? fields.SelectMany(field => LeavesOf($"{path}.{field.Key}".TrimStart('.'), field.Value!))
        : schema["additionalProperties"] is JsonObject any ? LeavesOf($"{path}.*", any)
        : [(path, schema)];
}
