using System.Text.Json;
using Ballast.Admin.Configuration;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Certificates;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>
/// The objects in the API that make a set of hosts a cluster: what administrators, nodes and the load balancer may do, the control planes'
/// labels and taint, and the cluster's configuration for hosts that join later. Safe to run again: nothing is taken from existing objects.
/// </summary>
public static class ClusterObjects
{
    /// <summary>The Lease of the host whose turn it is to run a heavy job.</summary>
    public const string JobLease = "ballast-job";

    public const string ConfigurationName = "kubeadm-config";

    /// <summary>The ConfigMap's key with the configuration.</summary>
    public const string ConfigurationKey = "ClusterConfiguration";

    /// <summary>The hosts do not know all of the configuration, so it cannot be made from them.</summary>
    internal const string HowToStoreAgain =
        "on a control plane, with the cluster file or the file that init was given: ballast init phase upload-config --config FILE";

    private const string AdditionalEndpointsKey = nameof(ClusterConfiguration.AdditionalEndpoints);

    /// <summary>One in each line.</summary>
    private const string FormerIssuersKey = nameof(ClusterConfiguration.FormerIssuers);

    private const string ForwardRulesKey = nameof(ClusterConfiguration.ForwardRules);

    /// <summary>Its key with kube-proxy's configuration, if the cluster has one. Every joining host may read this ConfigMap.</summary>
    private const string ProxyKey = "KubeProxyConfiguration";

    private static readonly JsonCodec Strict = new(new(JsonSerializerDefaults.Strict));

    /// <summary>Creates the shared kubelet configuration, and lets nodes and joining hosts read it.</summary>
    /// <param name="present">The configuration of this host's kubelet; null if it has none yet.</param>
    public static async Task EnsureKubeletConfigurationAsync(
        ApiClient client,
        ClusterConfiguration cluster,
        CancellationToken cancel,
        string? present = null
    )
    {
        var map = SharedKubeletConfiguration.NewMap(cluster, present);
        map.Metadata.NamespaceProperty = "kube-system";
        await new ClusterAccess(client).EnsureAsync(map, cancel);
        await JoinAccess.EnsureKubeletConfigurationAsync(client, cancel);
    }

    /// <summary>
    /// The administrators' role, those of Ballast's own components, and the cluster's configuration where kubeadm keeps it, in its format.
    /// </summary>
    public static async Task EnsureKubeadmConfigurationAsync(ApiClient client, ClusterConfiguration cluster, CancellationToken cancel)
    {
        var access = new ClusterAccess(client);
        await access.BindAsync(ClusterBinding.Admins, cancel);
        await access.BindAsync(ClusterBinding.KubeletClient, cancel);
        await EnsureLoadBalancerRolesAsync(access, cancel);
        await EnsureFrontRenewalRolesAsync(client, cancel);
        await EnsureBackupControllerRoleAsync(client, cancel);
        await EnsureRemediationRolesAsync(client, cancel);
        // Only a new cluster has no such ConfigMap yet.
        cluster = cluster with { EvictDeadNodes = cluster.EvictDeadNodes ?? true };
        await access.EnsureAsync(
            new V1ConfigMap
            {
                Metadata = new() { Name = ConfigurationName, NamespaceProperty = "kube-system" },
                Data = Stored(cluster),
            },
            cancel
        );
    }

    /// <summary>The data of the ConfigMap.</summary>
    public static Dictionary<string, string> Stored(ClusterConfiguration cluster)
    {
        var data = new Dictionary<string, string> { [ConfigurationKey] = cluster.WithoutSeparateSettings().Render() };
        if (cluster.LoadBalancerServices is { } services)
            data[LoadBalancerServices.Key] = services.Render();
        if (cluster.Bgp is { } bgp)
            data[BgpSettings.Key] = bgp.Render();
        foreach (var setting in KnownSettings.Own.Where(setting => setting.IsSetIn(cluster)))
            data[setting.Key] = setting.Stored(cluster)!;
        if (cluster.ProxyConfiguration is { } proxy)
            data[ProxyKey] = proxy;
        if (cluster.ForwardRules is { } rules)
            data[ForwardRulesKey] = rules;
        if (cluster.WireGuard is not null)
            data[WireGuardApi.StageKey] = $"{cluster.WireGuard}";

        if (cluster.Dns is { Problem: null } dns && dns != DnsSettings.None)
            data[DnsSettings.Key] = dns.Render();
        if (cluster.AdditionalEndpoints.Count > 0)
            data[AdditionalEndpointsKey] = JsonCodec.Default.Serialize(cluster.AdditionalEndpoints);
        if (cluster.FormerIssuers.Count > 0)
            data[FormerIssuersKey] = string.Join('\n', cluster.FormerIssuers);
        return data;
    }

    /// <summary>
    /// A load balancer watches the API server list, and has its clients sent away before it stops. A per-host balancer uses its node's
    /// identity.
    /// </summary>
    private static async Task EnsureLoadBalancerRolesAsync(ClusterAccess access, CancellationToken cancel)
    {
        var front = ClusterAccess.User(FrontCredentials.User.CommonName);
        await access.AllowAsync(
            "default",
            "ballast:load-balancer",
            [Rule("", "endpoints", "get", "list", "watch"), Rule("discovery.k8s.io", "endpointslices", "get", "list", "watch")],
            [front, ClusterAccess.Group("system:nodes")],
            cancel
        );
        await access.AllowAsync(ClusterBinding.GoAway, [new() { NonResourceURLs = ["/goaway"], Verbs = ["post"] }], cancel);
        await access.BindAsync(ClusterBinding.NodesGoAway, cancel);
    }

    /// <summary>A front load balancer requests its next certificate, and the controller manager issues that.</summary>
    public static async Task EnsureFrontRenewalRolesAsync(ApiClient client, CancellationToken cancel)
    {
        var access = new ClusterAccess(client);
        var issue = Rule("certificates.k8s.io", "signers", "approve", "sign");
        issue.ResourceNames = [Signer.LoadBalancer.Name];
        await access.AllowAsync(ClusterBinding.FrontSigner, [issue], cancel);
        await access.AllowAsync(
            ClusterBinding.FrontRenewal,
            [Rule("certificates.k8s.io", "certificatesigningrequests", "create", "get")],
            cancel
        );
    }

    /// <summary>The backup controller reads etcd directly. From the API it needs its Lease, Events, and kube-system's uid.</summary>
    public static async Task EnsureBackupControllerRoleAsync(ApiClient client, CancellationToken cancel)
    {
        var own = Rule("coordination.k8s.io", "leases", "get", "update");
        own.ResourceNames = [BackupSettings.Component];
        var name = BackupSettings.User.CommonName;
        // RBAC cannot restrict create by resource name.
        await new ClusterAccess(client).AllowAsync(
            "kube-system",
            name,
            [
                Rule("coordination.k8s.io", "leases", "create"),
                own,
                Rule("", "namespaces", "get"),
                Rule("", "events", "create", "patch", "update"),
                Rule("events.k8s.io", "events", "create", "patch", "update"),
            ],
            [ClusterAccess.User(name)],
            cancel
        );
        // A role of its own, because one that exists is never changed.
        var turn = Rule("coordination.k8s.io", "leases", "get", "update");
        var log = Rule("", "configmaps", "get", "create", "patch", "update");
        (turn.ResourceNames, log.ResourceNames) = ([JobLease], [RemediationLog.Name]);
        await new ClusterAccess(client).AllowAsync("kube-system", "ballast:jobs", [turn, log], [ClusterAccess.User(name)], cancel);
    }

    /// <summary>The backup controller may reach kubelets only while it backs up volumes.</summary>
    public static async Task SetVolumeBackupsRoleAsync(ApiClient client, bool isOn, CancellationToken cancel)
    {
        var binding = ClusterBinding.VolumeBackups;
        if (!isOn)
        {
            if (await client.Resources<V1ClusterRoleBinding>().DeleteIfExistsAsync(null, binding.Name, cancel))
                await client.Resources<V1ClusterRole>().DeleteIfExistsAsync(null, binding.Role, cancel);
            return;
        }
        await new ClusterAccess(client).AllowAsync(
            binding,
            [
                Rule("", "persistentvolumes", "get", "list", "watch", "patch", "update"),
                Rule("", "persistentvolumeclaims", "get", "list", "watch"),
                Rule("", "nodes/proxy", "create"),
                Rule("", "events", "create", "patch", "update"),
                Rule("events.k8s.io", "events", "create", "patch", "update"),
            ],
            cancel
        );
    }

    /// <summary>The components that heal the cluster keep its <see cref="RemediationLog"/>. Nodes only read whether it is paused.</summary>
    public static async Task EnsureRemediationRolesAsync(ApiClient client, CancellationToken cancel)
    {
        var access = new ClusterAccess(client);
        var ns = RemediationLog.Namespace;
        Rbacv1Subject[] writers =
        [
            ClusterAccess.User("system:kube-controller-manager"),
            ClusterAccess.User("system:kube-scheduler"),
            ClusterAccess.User("system:serviceaccount:kube-system:node-controller"),
        ];
        await access.AllowAsync(ns, "ballast:remediation", [OnLog("get", "create", "patch", "update")], writers, cancel);
        await access.AllowAsync(
            ns,
            "ballast:remediation-reader",
            [OnLog("get", "list", "watch")],
            [ClusterAccess.Group("system:nodes")],
            cancel
        );

        static V1PolicyRule OnLog(params string[] verbs)
        {
            var rule = Rule("", "configmaps", verbs);
            rule.ResourceNames = [RemediationLog.Name];
            return rule;
        }
    }

    private static V1PolicyRule Rule(string group, string resource, params string[] verbs) =>
        new()
        {
            ApiGroups = [group],
            Resources = [resource],
            Verbs = verbs,
        };

    /// <summary>The cluster's configuration, which every host has in common.</summary>
    /// <exception cref="ClusterException">There is none, or it cannot be read.</exception>
    public static async Task<ClusterConfiguration> ConfigurationAsync(ApiClient client, CancellationToken cancel) =>
        ConfigurationIn(await FindMapAsync(client, cancel));

    /// <summary>The ConfigMap with the configuration; null if it is missing.</summary>
    public static Task<V1ConfigMap?> FindMapAsync(ApiClient client, CancellationToken cancel) =>
        client.Resources<V1ConfigMap>().FindAsync("kube-system", ConfigurationName, cancel);

    /// <summary>Like <see cref="ConfigurationAsync"/>, from the server's cache, which needs no quorum.</summary>
    internal static async Task<ClusterConfiguration> CachedConfigurationAsync(ApiClient client, CancellationToken cancel)
    {
        var maps = await client.Resources<V1ConfigMap>().ListCachedAsync(ListScope.One("kube-system", ConfigurationName), cancel);
        return ConfigurationIn(maps.FirstOrDefault());
    }

    public static ClusterConfiguration ConfigurationIn(V1ConfigMap? map) =>
        map?.Data?.TryGetValue(ConfigurationKey, out var text) == true
            ? KnownSettings.Own.Aggregate(
                ClusterConfiguration.Parse(text, $"ConfigMap kube-system/{ConfigurationName}"),
                (cluster, setting) => setting.Load(cluster, map)
            ) with
            {
                ProxyConfiguration = map.Data.TryGetValue(ProxyKey, out var proxy) ? proxy : null,
                Bgp = map.Data.TryGetValue(BgpSettings.Key, out var bgp) ? BgpSettings.Parse(bgp) : null,

                Dns = DnsSettings.In(map.Data),
                AdditionalEndpoints = map.Data.TryGetValue(AdditionalEndpointsKey, out var endpoints) ? ParseEndpoints(endpoints) : [],
                FormerIssuers = map.Data.TryGetValue(FormerIssuersKey, out var issuers)
                    ? issuers.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    : [],

                ForwardRules = map.Data.TryGetValue(ForwardRulesKey, out var rules) ? rules : null,
                WireGuard = WireGuardApi.StageIn(map.Data) switch
                {
                    null when WireGuardApi.HasKey(map.Data) => throw new ClusterException(WireGuardApi.InvalidStage),
                    WireGuardStage.Off => null,
                    var stage => stage,
                },

                LoadBalancerServices = map.Data.TryGetValue(LoadBalancerServices.Key, out var services)
                    ? LoadBalancerServices.Parse(services, problems => new ClusterException(problems))
                    : null,
            }
            : throw new ClusterException($"the ConfigMap kube-system/{ConfigurationName} is missing, or has no {ConfigurationKey}")
            {
                Hint = HowToStoreAgain,
            };

    private static ApiEndpoint[] ParseEndpoints(string text)
    {
        try
        {
            return Strict.Deserialize<ApiEndpoint[]>(text) ?? [];
        }
        catch (JsonException damaged)
        {
            throw new ClusterException($"{AdditionalEndpointsKey} in the ConfigMap kube-system/{ConfigurationName}: {damaged.Message}");
        }
    }

    /// <summary>Replaces it, unless someone else does at the same moment.</summary>
    public static async Task ChangeConfigurationAsync(ApiClient client, ClusterConfiguration cluster, CancellationToken cancel)
    {
        var maps = client.Resources<V1ConfigMap>();
        var map = await maps.GetAsync("kube-system", ConfigurationName, cancel);
        var stored = Stored(cluster);
        // Only WireGuardRollout changes it, in step with the nodes.
        stored.Remove(WireGuardApi.StageKey);
        if (map.Data.ContainsKey(CisProfile.Key))
            stored.TryAdd(CisProfile.Key, CisProfile.None);
        var changed = stored.Except(map.Data).ToList();
        string[] removable =
        [
            AdditionalEndpointsKey,
            FormerIssuersKey,
            BgpSettings.Key,
            ProxyKey,
            .. KnownSettings.Own.Where(setting => setting.Rule == SettingRule.Follows).Select(setting => setting.Key),
        ];
        var removed = removable.Concat(cluster.Dns == DnsSettings.None ? [DnsSettings.Key] : []).Except(stored.Keys).Count(map.Data.Remove);
        if (changed.Count + removed == 0)
            return;
        changed.ForEach(entry => map.Data[entry.Key] = entry.Value);
        await maps.UpdateAsync(map, cancel);
    }

    /// <summary>Waits for the node to register, then labels it; its kubelet registered the taint.</summary>
    /// <exception cref="ClusterException">It did not register in time.</exception>
    public static async Task MarkControlPlaneAsync(
        ApiClient client,
        string node,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        const string labels =
            """{"metadata":{"labels":{"node-role.kubernetes.io/control-plane":"","node.kubernetes.io/exclude-from-external-load-balancers":""}}}""";
        var poll = new Poll(TimeSpan.FromMilliseconds(200), timeout, time);
        while (true)
        {
            try
            {
                await Retry.IdempotentAsync(() => client.Resources<V1Node>().MergePatchAsync(null, node, labels, cancel), cancel, poll);
                return;
            }
            catch (HttpOperationException error) when (error.IsNotFound)
            {
                if (!await poll.NextAsync(cancel))
                    throw new ClusterException($"the kubelet of {node} did not register its node {poll.Within}");
            }
        }
    }
}
