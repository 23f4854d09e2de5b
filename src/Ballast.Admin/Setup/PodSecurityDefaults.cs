using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Setup;

/// <summary>Keeps whoever may create pods in one namespace from becoming root on a node (decision 25).</summary>
internal static class PodSecurityDefaults
{
    private const string Configuration = """
        apiVersion: apiserver.config.k8s.io/v1
        kind: AdmissionConfiguration
        plugins:
        - name: PodSecurity
          configuration:
            apiVersion: pod-security.admission.config.k8s.io/v1
            kind: PodSecurityConfiguration
            defaults:
              enforce: baseline
              warn: baseline
            exemptions:
              namespaces: [kube-system]

        """;

    public static RenderedFile FileOn(HostPaths paths) =>
        new(paths.AdmissionConfiguration, Configuration, AtomicFile.Public, RenderedKind.Default, "kube-apiserver");

    /// <summary>Writes the file, unless the operator or an earlier run has.</summary>
    public static void Ensure(HostPaths paths) => FileOn(paths).Write();

    /// <summary>Has the API server read the file.</summary>
    public static StaticPod WithAdmissionOf(this StaticPod apiServer, HostPaths paths) =>
        apiServer.With([new("admission-control-config-file", paths.AdmissionConfiguration)]) with
        {
            HostPaths = new Dictionary<string, string>(apiServer.HostPaths)
            {
                ["admission"] = Path.GetDirectoryName(paths.AdmissionConfiguration)!,
            },
        };
}
