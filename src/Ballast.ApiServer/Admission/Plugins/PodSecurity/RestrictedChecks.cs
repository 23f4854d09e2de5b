using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>What the restricted standard demands on top of the baseline.</summary>
internal static class RestrictedChecks
{
    private static readonly string[] VolumeTypes =
    [
        "configMap",
        "csi",
        "downwardAPI",
        "emptyDir",
        "ephemeral",
        "image",
        "persistentVolumeClaim",
        "projected",
        "secret",
    ];

    /// <summary>In the order of upstream's messages.</summary>
    public static IEnumerable<Violation?> All(CheckedPod pod) =>
        [
            pod.Since(8) && !pod.IsExemptAsWindows ? PrivilegeEscalation(pod) : null,
            pod.Since(22) && !pod.IsExemptAsWindows ? Capabilities(pod) : null,
            pod.Since(35) ? BaselineChecks.ProcMount(pod) : null,
            Volumes(pod),
            pod.IsExemptByUserNamespace ? null : RunAsNonRoot(pod),
            pod.Since(23) && !pod.IsExemptByUserNamespace ? RunAsUser(pod) : null,
            pod.Since(19) && !pod.IsExemptAsWindows ? BaselineChecks.Seccomp(pod) ?? MissingSeccomp(pod) : null,
        ];

    private static Violation? PrivilegeEscalation(CheckedPod pod) =>
        pod.ContainersWhere(c => c.Bool("securityContext", "allowPrivilegeEscalation") != false) is { } bad
            ? new("allowPrivilegeEscalation != false", $"{bad} must set securityContext.allowPrivilegeEscalation=false")
            : null;

    private static Violation? Capabilities(CheckedPod pod) =>
        Violation.Of(
            "unrestricted capabilities",
            "; ",
            pod.ContainersWhere(c => !c.Strings("securityContext", "capabilities", "drop").Contains("ALL")) is { } bad
                ? $"{bad} must set securityContext.capabilities.drop=[\"ALL\"]"
                : null,
            BaselineChecks.AddedCapabilities(pod, "NET_BIND_SERVICE")
        );

    private static Violation? Volumes(CheckedPod pod)
    {
        return Offenders.Find("volume", pod.Spec.Objects("volumes"), OtherTypes) is { } bad
            ? new("restricted volume types", $"{bad.Use("restricted volume type")} {bad.QuotedValues}")
            : null;

        static IEnumerable<string> OtherTypes(JsonObject volume) =>
            volume.Where(f => f.Value is JsonObject).Select(f => f.Key).Except(VolumeTypes);
    }

    private static Violation? RunAsNonRoot(CheckedPod pod)
    {
        const string Reason = "runAsNonRoot != true";
        if (pod.SecurityContextsWhere(context => context.Bool("runAsNonRoot") == false) is { } bad)
            return new(Reason, $"{bad} must not set securityContext.runAsNonRoot=false");
        return Without(pod, "runAsNonRoot") is { } unset ? new(Reason, $"pod or {unset} must set securityContext.runAsNonRoot=true") : null;
    }

    private static Violation? RunAsUser(CheckedPod pod) =>
        pod.SecurityContextsWhere(context => context.Long("runAsUser") == 0) is { } bad
            ? new("runAsUser=0", $"{bad} must not set runAsUser=0")
            : null;

    private static Violation? MissingSeccomp(CheckedPod pod) =>
        Without(pod, "seccompProfile") is { } unset
            ? new("seccompProfile", $"pod or {unset} must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\"")
            : null;

    /// <summary>The containers that neither have a setting nor inherit it from the pod.</summary>
    private static Offenders? Without(CheckedPod pod, string setting) =>
        pod.Spec.Has("securityContext", setting) ? null : pod.ContainersWhere(c => !c.Has("securityContext", setting));
}
