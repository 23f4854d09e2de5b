using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>The baseline standard, which forbids known container escapes.</summary>
internal static class BaselineChecks
{
    private static readonly string[] DefaultCapabilities =
    [
        "AUDIT_WRITE",
        "CHOWN",
        "DAC_OVERRIDE",
        "FOWNER",
        "FSETID",
        "KILL",
        "MKNOD",
        "NET_BIND_SERVICE",
        "SETFCAP",
        "SETGID",
        "SETPCAP",
        "SETUID",
        "SYS_CHROOT",
    ];

    private static readonly Dictionary<string, int> SysctlSafeSince = new()
    {
        ["kernel.shm_rmid_forced"] = 0,
        ["net.ipv4.ip_local_port_range"] = 0,
        ["net.ipv4.ip_unprivileged_port_start"] = 0,
        ["net.ipv4.ping_group_range"] = 0,
        ["net.ipv4.tcp_syncookies"] = 0,
        ["net.ipv4.ip_local_reserved_ports"] = 27,
        ["net.ipv4.tcp_fin_timeout"] = 29,
        ["net.ipv4.tcp_keepalive_intvl"] = 29,
        ["net.ipv4.tcp_keepalive_probes"] = 29,
        ["net.ipv4.tcp_keepalive_time"] = 29,
        ["net.ipv4.tcp_notsent_lowat"] = 37,
        ["net.ipv4.tcp_slow_start_after_idle"] = 37,
        ["net.ipv4.tcp_rmem"] = 32,
        ["net.ipv4.tcp_wmem"] = 32,
    };

    private static readonly string[] HostNamespaceFields = ["hostNetwork", "hostPID", "hostIPC"];
    private static readonly string[][] HandlerPaths =
    [
        ["livenessProbe"],
        ["readinessProbe"],
        ["startupProbe"],
        ["lifecycle", "postStart"],
        ["lifecycle", "preStop"],
    ];

    /// <summary>In the order of upstream's messages. A check is left out if the restricted standard has a stricter one.</summary>
    public static IEnumerable<Violation?> All(CheckedPod pod) =>
        [
            AppArmor(pod),
            pod.IsRestrictedSince(22)
                ? null
                : Violation.Of("non-default capabilities", "", AddedCapabilities(pod, [.. DefaultCapabilities, .. pod.Tolerated])),
            HostNamespaces(pod),
            pod.IsRestrictedSince(0) ? null : HostPathVolumes(pod),
            HostPorts(pod),
            pod.Since(34) ? ProbeHosts(pod) : null,
            Privileged(pod),
            pod.IsRestrictedSince(35) || pod.IsExemptByUserNamespace ? null : ProcMount(pod),
            SeLinux(pod),
            pod.Since(19) ? null : SeccompAnnotations(pod),
            pod.Since(19) && !pod.IsRestrictedSince(19) ? Seccomp(pod) : null,
            Sysctls(pod),
            HostProcess(pod),
        ];

    public static string? AddedCapabilities(CheckedPod pod, params string[] allowed) =>
        pod.ContainersWith(c => c.Strings("securityContext", "capabilities", "add").Except(allowed)) is { } bad
            ? $"{bad} must not include {bad.QuotedValues} in securityContext.capabilities.add"
            : null;

    public static Violation? ProcMount(CheckedPod pod) =>
        pod.ContainersWith(c => c.Text("securityContext", "procMount") is not ("" or "Default") and var type ? [type] : []) is { } bad
            ? new("procMount", $"{bad} must not set securityContext.procMount to {bad.QuotedValues}")
            : null;

    public static Violation? Seccomp(CheckedPod pod) =>
        pod.SecurityContextsWith(context => Unconfined(context.Object("seccompProfile"))) is { } bad
            ? new("seccompProfile", $"{bad} must not set securityContext.seccompProfile.type to {bad.QuotedValues}")
            : null;

    private static Violation? AppArmor(CheckedPod pod)
    {
        var fields = pod.SecurityContextsWith(context => Unconfined(context.Object("appArmorProfile")));
        var annotations = UnconfinedAnnotations(
            pod,
            key => key.StartsWith("container.apparmor.security.beta.kubernetes.io/", StringComparison.Ordinal),
            alsoAllowed: ""
        );
        string[] values = [.. fields?.Values ?? [], .. annotations];
        if (values.Length == 0)
            return null;
        string?[] setters = [fields?.ToString(), annotations.Length > 0 ? Offenders.Plural("annotation", annotations.Length) : null];
        return new(
            Offenders.Plural("forbidden AppArmor profile", values.Length),
            $"{string.Join(" and ", setters.OfType<string>())} must not set AppArmor profile type to {Offenders.Quoted(values)}"
        );
    }

    private static Violation? HostNamespaces(CheckedPod pod) =>
        Violation.Of(
            "host namespaces",
            ", ",
            HostNamespaceFields.Where(name => pod.Spec.Bool(name) == true).Select(name => $"{name}=true")
        );

    private static Violation? HostPathVolumes(CheckedPod pod) =>
        Offenders.Find("volume", pod.Spec.Objects("volumes"), volume => volume.Has("hostPath") ? ["hostPath"] : []) is { } bad
            ? new("hostPath volumes", $"{bad}")
            : null;

    private static Violation? HostPorts(CheckedPod pod) =>
        pod.ContainersWith(c => c.Objects("ports").Select(port => $"{port.Long("hostPort") ?? 0}").Where(port => port != "0")) is { } bad
            ? new("hostPort", $"{bad.Use("hostPort")} {string.Join(", ", bad.Values)}")
            : null;

    private static Violation? ProbeHosts(CheckedPod pod)
    {
        const string What = "probe or lifecycle host";
        if (pod.ContainersWith(c => HandlerPaths.SelectMany(path => Hosts(c.Object(path))).Where(host => host.Length > 0)) is not { } bad)
            return null;
        bad = bad with { Names = [.. bad.Names.Order(StringComparer.Ordinal)] };
        return new(What, $"{bad.Use(What)} {bad.QuotedValues}");

        static string[] Hosts(JsonObject? handler) => [handler.Text("httpGet", "host"), handler.Text("tcpSocket", "host")];
    }

    private static Violation? Privileged(CheckedPod pod) =>
        pod.ContainersWhere(c => c.Bool("securityContext", "privileged") == true) is { } bad
            ? new("privileged", $"{bad} must not set securityContext.privileged=true")
            : null;

    private static Violation? SeLinux(CheckedPod pod)
    {
        if (
            pod.SecurityContextsWhere(context => Types(context).Length > 0 || Sets(context, "user") || Sets(context, "role")) is not { } bad
        )
            return null;
        string?[] details =
        [
            pod.SecurityContextsWith(Types) is { } types ? $"{Offenders.Plural("type", types.Values.Count)} {types.QuotedValues}" : null,
            pod.SecurityContextsWhere(context => Sets(context, "user")) is null ? null : "user may not be set",
            pod.SecurityContextsWhere(context => Sets(context, "role")) is null ? null : "role may not be set",
        ];
        return new("seLinuxOptions", $"{bad} set forbidden securityContext.seLinuxOptions: {string.Join("; ", details.OfType<string>())}");

        static bool Sets(JsonObject? context, string option) => context.Text("seLinuxOptions", option).Length > 0;

        string[] Types(JsonObject? context) =>
            context.Text("seLinuxOptions", "type") switch
            {
                "" or "container_t" or "container_init_t" or "container_kvm_t" => [],
                "container_engine_t" when pod.Since(31) => [],
                var other => [other],
            };
    }

    private static Violation? SeccompAnnotations(CheckedPod pod)
    {
        const string Domain = "seccomp.security.alpha.kubernetes.io";
        HashSet<string> keys = [$"{Domain}/pod", .. pod.Containers.Select(c => $"container.{Domain}/{c.Text("name")}")];
        return UnconfinedAnnotations(pod, keys.Contains, alsoAllowed: "docker/default") is { Length: > 0 } bad
            ? new("seccompProfile", $"forbidden {Offenders.Plural("annotation", bad.Length)} {string.Join(", ", bad)}")
            : null;
    }

    private static Violation? Sysctls(CheckedPod pod) =>
        Violation.Of(
            "forbidden sysctls",
            ", ",
            pod.Spec.Objects("securityContext", "sysctls")
                .Select(sysctl => sysctl.Text("name"))
                .Where(name => !SysctlSafeSince.TryGetValue(name, out var minor) || !pod.Since(minor))
        );

    private static Violation? HostProcess(CheckedPod pod) =>
        pod.SecurityContextsWhere(context => context.Bool("windowsOptions", "hostProcess") == true) is { } bad
            ? new("hostProcess", $"{bad} must not set securityContext.windowsOptions.hostProcess=true")
            : null;

    private static string[] Unconfined(JsonObject? profile) =>
        profile is null || profile.Text("type") is "RuntimeDefault" or "Localhost" ? [] : [profile.Text("type")];

    private static string[] UnconfinedAnnotations(CheckedPod pod, Func<string, bool> isProfile, string alsoAllowed) =>
        [
            .. pod
                .Annotations.Where(a => isProfile(a.Key) && a.Value != "runtime/default" && a.Value != alsoAllowed)
                .Where(a => !a.Value.StartsWith("localhost/", StringComparison.Ordinal))
                .Select(a => $"{a.Key}=\"{a.Value}\"")
                .Order(StringComparer.Ordinal),
        ];
}
