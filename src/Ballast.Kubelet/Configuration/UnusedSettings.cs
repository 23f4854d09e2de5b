using System.Text.Json.Nodes;
using Ballast.ComponentBase.Flags;

namespace Ballast.Kubelet.Configuration;

/// <summary>
/// Upstream's flags and fields that this kubelet does not act on. Each is accepted at upstream's default, and at a value that describes
/// what the kubelet does anyway. Another value gets a warning if that is harmless, and is refused if pods or their safety depend on it.
/// </summary>
internal static class UnusedSettings
{
    private const string Authenticated = "the kubelet answers authenticated requests only";
    private const string NotThrottled = "requests are not throttled";
    private const string NoManagers = "there is no memory or topology manager";
    private const string OnlyPods = "the kubelet manages only the cgroups of pods";
    private const string NoMarks = "the kubelet marks no packets";
    private const string Reviews = "reviews are cached for as long as upstream's default";
    private const string Pulls = "pulls are not limited";
    private const string Manifests = "static pods come from a folder";
    private const string DeadContainers = "one exited container of each name is kept";
    private const string Lock = "the kubelet locks its --root-dir";

    private static readonly Entry[] Refused =
    [
        new("enableServer", "enable-server", "the kubelet always serves", "true"),
        new("readOnlyPort", "read-only-port", Authenticated, "0"),
        new("authentication.anonymous.enabled", "anonymous-auth", Authenticated, "false"),
        new("authentication.webhook.enabled", "authentication-token-webhook", "the kubelet always accepts tokens", "true"),
        new("authorization.mode", "authorization-mode", "use Webhook", "Webhook"),
        new("tlsCurvePreferences", null, "the curves are those of the machine's OpenSSL"),
        new("staticPodURL", "manifest-url", Manifests),
        new("runOnce", "runonce", "the kubelet runs until it is stopped", "false"),
        new("cgroupsPerQOS", "cgroups-per-qos", "pods always have cgroups", "true"),
        new("qosReserved", "qos-reserved", "no memory is reserved for a QoS class"),
        new("memoryReservationPolicy", null, "no memory is reserved for a container", "None"),
        new("memoryManagerPolicy", "memory-manager-policy", NoManagers, "None"),
        new("topologyManagerPolicy", "topology-manager-policy", NoManagers, "none"),
        new("enableControllerAttachDetach", "enable-controller-attach-detach", "the controller manager attaches volumes", "true"),
        new(null, "config-dir", "put all settings into --config"),
        new(null, "exit-on-lock-contention", Lock, "false"),
    ];

    private static readonly Entry[] Harmless =
    [
        new("syncFrequency", "sync-frequency", "pods are synced when they change, and their volumes every minute", "1m"),
        new("httpCheckFrequency", "http-check-frequency", Manifests, "20s"),
        new("staticPodURLHeader", "manifest-url-header", Manifests),
        new("authentication.webhook.cacheTTL", "authentication-token-webhook-cache-ttl", Reviews, "2m"),
        new("authorization.webhook.cacheAuthorizedTTL", "authorization-webhook-cache-authorized-ttl", Reviews, "5m"),
        new("authorization.webhook.cacheUnauthorizedTTL", "authorization-webhook-cache-unauthorized-ttl", Reviews, "30s"),
        new("streamingConnectionIdleTimeout", "streaming-connection-idle-timeout", "as upstream, the runtime ends idle streams", "4h"),
        new("registryPullQPS", "registry-qps", Pulls, "5", "0"),
        new("registryBurst", "registry-burst", Pulls, "10", "0"),
        new("serializeImagePulls", "serialize-image-pulls", Pulls, "true", "false"),
        new("maxParallelImagePulls", null, Pulls),
        new("eventRecordQPS", "event-qps", NotThrottled, "50", "0"),
        new("eventBurst", "event-burst", NotThrottled, "100", "0"),
        new("kubeAPIQPS", "kube-api-qps", NotThrottled, "50"),
        new("kubeAPIBurst", "kube-api-burst", NotThrottled, "100", "0"),
        new("contentType", "kube-api-content-type", "the kubelet speaks JSON", "application/vnd.kubernetes.protobuf", "application/json"),
        new("configMapAndSecretChangeDetectionStrategy", null, "volumes are refreshed every minute", "Watch"),
        new("volumeStatsAggPeriod", "volume-stats-agg-period", "volumes are measured on request", "1m"),
        new("containerLogMaxWorkers", null, "all logs are checked every second", "1"),
        new("containerLogMonitorInterval", null, "all logs are checked every second", "10s"),
        new("enableContentionProfiling", "contention-profiling", "there is no profile of contention", "false"),
        new("enableDebugFlagsHandler", null, "there is no /debug/flags", "true", "false"),
        new("enableSystemLogQuery", null, "/logs serves only files", "false"),
        new("showHiddenMetricsForVersion", null, "no metric is hidden"),
        new("tracing", null, "the kubelet sends no traces"),
        new("logging.format", "logging-format", "logs are text", "text"),
        new("logging.verbosity", null, "use --v", "0", "2"),
        new("logging.vmodule", "vmodule", "use --v"),
        new("logging.flushFrequency", "log-flush-frequency", "every line is written at once", "0", "5s", "5000000000"),
        new("logging.options", null, "all lines go to standard error"),
        new("kubeletCgroups", "kubelet-cgroups", OnlyPods),
        new("systemCgroups", "system-cgroups", OnlyPods),
        new("systemReservedCgroup", "system-reserved-cgroup", OnlyPods),
        new("kubeReservedCgroup", "kube-reserved-cgroup", OnlyPods),
        new(
            "enforceNodeAllocatable",
            "enforce-node-allocatable",
            "pods are always held to it, and nothing else is",
            "pods",
            """["pods"]"""
        ),
        new("cpuCFSQuotaPeriod", "cpu-cfs-quota-period", "the period is 100ms", "100ms"),
        new("topologyManagerScope", "topology-manager-scope", NoManagers, "container"),
        new("topologyManagerPolicyOptions", "topology-manager-policy-options", NoManagers),
        new("reservedMemory", "reserved-memory", NoManagers),
        new("memoryThrottlingFactor", null, "memory is not throttled", "0.9"),
        new("kernelMemcgNotification", "kernel-memcg-notification", "memory is checked every 2 s", "false"),
        new("evictionMinimumReclaim", "eviction-minimum-reclaim", "eviction stops at the threshold"),
        new("failSwapOn", "fail-swap-on", "the kubelet runs with swap", "true", "false"),
        new("failCgroupV1", "fail-cgroupv1", "the kubelet runs with cgroup v1", "true", "false"),
        new("maxOpenFiles", "max-open-files", "the kubelet's unit sets the limit", "1000000", "0"),
        new("hairpinMode", "hairpin-mode", "the network plugin decides", "promiscuous-bridge", "hairpin-veth"),
        new("iptablesMasqueradeBit", null, NoMarks, "14"),
        new("iptablesDropBit", null, NoMarks, "15"),
        new("volumePluginDir", "volume-plugin-dir", "there are no FlexVolumes", "/usr/libexec/kubernetes/kubelet-plugins/volume/exec/"),
        new(
            "featureGates",
            "feature-gates",
            "no feature of the kubelet is behind a gate",
            "RotateKubeletServerCertificate=true",
            """{"RotateKubeletServerCertificate":true}"""
        ),
        new(null, "cert-dir", "certificates are kept in pki/ below --root-dir", "/var/lib/kubelet/pki"),
        new(null, "lock-file", Lock),
        new(null, "runtime-cgroups", OnlyPods),
        new(null, "pod-infra-container-image", "the runtime chooses the sandbox's image"),
        new(null, "maximum-dead-containers", DeadContainers, "-1"),
        new(null, "maximum-dead-containers-per-container", DeadContainers, "1"),
        new(null, "minimum-container-ttl-duration", DeadContainers),
        new(null, "experimental-allocatable-ignore-eviction", "hard thresholds are always subtracted", "false"),
    ];

    public static void Declare(Settings settings)
    {
        foreach (var entry in Refused)
        {
            entry.Declare(settings, isHarmless: false);
            // It can have no other value, and security scanners look for these.
            if (entry is { Field: { } field, Accepted: [var only] })
                settings.Show(field, () => only is "true" or "false" or "0" ? JsonNode.Parse(only) : only);
        }
        foreach (var entry in Harmless)
            entry.Declare(settings, isHarmless: true);
    }

    /// <param name="Accepted">The values that pass without a warning, upstream's default first. Empty ones always do.</param>
    private sealed record Entry(string? Field, string? Flag, string Why, params string[] Accepted)
    {
        public void Declare(Settings settings, bool isHarmless)
        {
            var given = DeclareFlag(settings.Flags, isHarmless ? $"Has no effect: {Why}." : $"Only the default is supported: {Why}.");
            settings.OnLoad(Field, field =>
            {
                if (given() is { } value)
                {
                    _ = field?.AllowUnknownFields();
                    JudgeFlag(settings, value, isHarmless);
                }
                else if (isHarmless)
                    field?.Ignore(Why, Accepted);
                else
                    field?.Unsupported(Why, Accepted);
            });
        }

        /// <returns>Gives the flag's value; null if it is not set.</returns>
        private Func<string?> DeclareFlag(FlagSet flags, string help)
        {
            if (Flag is null)
                return () => null;
            if (bool.TryParse(Accepted.FirstOrDefault(), out var isOn))
            {
                var onOff = flags.Bool(Flag, isOn, help);
                return () =>
                    !onOff.IsSet ? null
                    : onOff.Value ? "true"
                    : "false";
            }
            var text = flags.String(Flag, Accepted.FirstOrDefault(""), help);
            return () => text.IsSet ? text.Value : null;
        }

        private void JudgeFlag(Settings settings, string value, bool isHarmless)
        {
            if (value is "" or "0s" || Accepted.Any(other => other == value || IsSameDuration(other, value)))
                return;
            if (isHarmless)
                settings.WarnOfFlag(Flag, $"has no effect: {Why}");
            else
                settings.RefuseFlag(Flag, $"{value} is not supported: {Why}");
        }

        private static bool IsSameDuration(string a, string b) =>
            GoDuration.TryParse(a, out var x) && GoDuration.TryParse(b, out var y) && x == y;
    }
}
