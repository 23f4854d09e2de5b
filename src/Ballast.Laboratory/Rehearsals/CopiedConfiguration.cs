using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using k8s.Models;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>What the copy takes of a configuration: the version, the networks, and the flags that name nothing outside.</summary>
/// <remarks>The file system is shared, so on a control plane a path would lead to the real audit log, or to etcd's data.</remarks>
internal static partial class CopiedConfiguration
{
    private const string Key = $"configmaps/kube-system/{ClusterObjects.ConfigurationName}";

    /// <summary>They act on the time that has passed since the backup, or on heartbeats and metrics, which the copy does not get.</summary>
    private static readonly string[] IdleControllers =
    [
        "node-lifecycle-controller",
        "dead-node-controller",
        "node-fencing-controller",
        "taint-eviction-controller",
        "pod-garbage-collector-controller",
        "horizontal-pod-autoscaler-controller",
        "cronjob-controller",
        "ttl-after-finished-controller",
        "token-cleaner-controller",
        "legacy-serviceaccount-token-cleaner-controller",
        "certificatesigningrequest-cleaner-controller",
        "podcertificaterequest-cleaner-controller",
    ];

    /// <summary>They call webhooks, or need a file.</summary>
    private static readonly string[] IdlePlugins =
    [
        "MutatingAdmissionWebhook",
        "ValidatingAdmissionWebhook",
        "ImagePolicyWebhook",
        "EventRateLimit",
    ];

    /// <summary>The cluster's own configuration.</summary>
    /// <exception cref="ClusterException">The backup has none that can be read.</exception>
    public static ClusterConfiguration In(StoredState backup, IReadOnlySet<string> behindKms)
    {
        const string Called = $"the ConfigMap kube-system/{ClusterObjects.ConfigurationName}";
        RefuseUpstreams(backup);
        if (backup.Find(Key)?.As<V1ConfigMap>().Data?.TryGetValue(ClusterObjects.ConfigurationKey, out var text) == true)
            return ClusterConfiguration.Parse(text, Called);
        var why = behindKms.Contains(Key)
            ? "only the cluster's KMS can decrypt it, and the copy must not call that"
            : backup.Items.GetValueOrDefault(Key)?.Unreadable ?? "the backup does not have it";
        throw new ClusterException($"the cluster's version and flags are in {Called}, which cannot be read: {why}");
    }

    /// <summary>The copy would run Ballast's components, so its verdict would say nothing of that cluster's upgrade.</summary>
    private static void RefuseUpstreams(StoredState backup)
    {
        var images = backup
            .Readable.Where(item => item.Key.StartsWith("pods/kube-system/kube-apiserver-", StringComparison.Ordinal))
            .Select(item => item.As<V1Pod>().Spec.Containers[0].Image)
            .ToList();
        if (images.Count > 0 && !images.Exists(image => image.StartsWith("ballast/", StringComparison.Ordinal)))
            throw new ClusterException(
                $"the backup is of a cluster that runs {UntrustedText.Printable(images[0])}, and only Ballast's upgrades can be rehearsed",
                2
            );
    }

    /// <param name="prefix">Where the objects are in etcd.</param>
    /// <param name="rootCa">The file with the CA that the cluster's pods trust; null for the copy's own.</param>
    public static ClusterConfiguration Of(ClusterConfiguration cluster, string prefix, string? rootCa)
    {
        var server = Taken(cluster.ApiServerArguments);
        var manager = Taken(cluster.ControllerManagerArguments);
        server["enable-admission-plugins"] = Joined(Listed(server, "enable-admission-plugins", "NodeRestriction").Except(IdlePlugins));
        server["disable-admission-plugins"] = Joined(Listed(server, "disable-admission-plugins", "").Union(IdlePlugins));
        server["etcd-prefix"] = prefix;
        server["etcd-compaction-interval"] = server["shutdown-delay-duration"] = "0s";
        manager["controllers"] = Joined(IdleControllers.Select(name => $"-{name}").Concat(Listed(manager, "controllers", "*")));
        if (rootCa is not null)
            manager["root-ca-file"] = rootCa;
        return new()
        {
            KubernetesVersion = cluster.ServedVersion,
            DnsDomain = cluster.DnsDomain,
            ServiceSubnet = cluster.ServiceSubnet,
            PodSubnet = cluster.PodSubnet,
            ApiServerArguments = [.. server],
            ControllerManagerArguments = [.. manager],
            SchedulerArguments = [.. Taken(cluster.SchedulerArguments)],
        };
    }

    /// <summary>Whether the copy has anything to change between them.</summary>
    public static bool Differ(ClusterConfiguration one, ClusterConfiguration other) =>
        Of(one, "/", null).Render() != Of(other, "/", null).Render();

    /// <summary>The flags whose effect the copy lacks, like <c>kube-apiserver:audit-log-path</c>.</summary>
    public static IEnumerable<string> LeftOut(ClusterConfiguration cluster) =>
        from component in ClusterConfiguration.Components
        from flag in cluster.ArgumentsOf(component)
        where (component == "etcd" || !IsTaken(flag)) && !HasCounterpart().IsMatch(flag.Key)
        select $"{component}:{flag.Key}";

    private static Dictionary<string, string> Taken(IEnumerable<KeyValuePair<string, string>> flags) =>
        flags.Where(IsTaken).GroupBy(flag => flag.Key).ToDictionary(same => same.Key, same => Joined(same.Select(flag => flag.Value)));

    /// <summary>The rehearsal may run on one of the cluster's own machines, where a path would lead to the real file.</summary>
    private static bool IsTaken(KeyValuePair<string, string> flag) =>
        !NamesSomethingOutside().IsMatch(flag.Key) && !flag.Value.StartsWith('/') && !flag.Value.Contains("://", StringComparison.Ordinal);

    private static string[] Listed(Dictionary<string, string> flags, string name, string otherwise) =>
        flags.GetValueOrDefault(name, otherwise).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string Joined(IEnumerable<string> values) => string.Join(',', values);

    [GeneratedRegex(
        @"^(anonymous-auth|api-audiences|audit-|authentication-|authorization-|cloud-|encryption-|etcd-|kubelet-|leader-elect|oidc-|"
            + @"requestheader-|service-account-|tls-)|(address|certificate|(?<!runtime-)config|dir|file|key|path|port|url)s?$"
    )]
    private static partial Regex NamesSomethingOutside();

    /// <summary>The copy has its own.</summary>
    [GeneratedRegex("^(secure-port|bind-address|advertise-address|etcd-prefix|encryption-provider-config.*)$")]
    private static partial Regex HasCounterpart();
}
