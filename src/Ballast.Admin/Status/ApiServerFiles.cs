using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Status;

/// <summary>An API server keeps the last good version of a configuration file, so a bad one would show only at its next start.</summary>
internal static class ApiServerFiles
{
    private static readonly string[] Flags =
    [
        "admission-control-config-file",
        "audit-policy-file",
        "authentication-config",
        "authorization-config",
    ];

    public static IEnumerable<HostProblem> ProblemsOn(string host, HostPaths paths) =>
        HostManifests.Find(paths, "kube-apiserver") is not { } pod
        || !pod.Spec.Containers[0].Image.StartsWith("ballast/", StringComparison.Ordinal)
            ? []
            : from flag in Flags
            let file = ManifestDifference.FlagOf(pod, flag)
            where file is ['/', ..] && ConfigurationFile.Read(file).Documents is []
            select new HostProblem(
                host,
                $"kube-apiserver@{host} would not start again",
                $"its --{flag} is missing, empty or not valid YAML",
                $"mend {file}, or copy it from another control plane"
            )
            {
                Check = HealthChecks.ControlPlanes,
            };
}
