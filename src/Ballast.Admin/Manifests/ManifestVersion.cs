using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Flags;
using k8s.Models;

namespace Ballast.Admin.Manifests;

/// <summary>The version of Kubernetes in the manifest of a control-plane component.</summary>
public static class ManifestVersion
{
    public const string ApiServer = "kube-apiserver";

    /// <summary>Those that have a version.</summary>
    public static IReadOnlyList<string> Components { get; } = [ApiServer, "kube-controller-manager", "kube-scheduler"];

    /// <summary>None for the version of the builds that do not know the flag, so that they can still run the manifest.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> FlagsOf(string component, KubernetesVersion version) =>
        version == KubernetesVersion.Unstated || !Components.Contains(component) ? [] : [new(EmulatedVersionFlag.Name, $"{version}")];

    /// <summary>Of a manifest or a mirror pod, also of upstream's. Null if its image names no release.</summary>
    public static int? MinorOf(V1Pod pod) =>
        ManifestDifference.FlagOf(pod, EmulatedVersionFlag.Name) is { } emulated ? KubernetesVersion.MinorOf(emulated.Split('=')[^1])
        : pod.Spec.Containers[0].Image.StartsWith("ballast/", StringComparison.Ordinal) ? KubernetesVersion.Unstated.Minor
        : KubernetesVersion.MinorOf(ManifestDifference.VersionOf(pod));

    /// <summary>Of the host's API server or, without one, of the next component; null if it has none.</summary>
    public static KubernetesVersion? On(HostPaths paths) =>
        Components.Select(paths.Manifest).FirstOrDefault(file => !FileChecks.IsMissing(file)) is { } manifest
        && MinorOf(ManifestDifference.Read(manifest)) is { } minor
            ? KubernetesVersion.Nearest(minor)
            : null;
}
