using Ballast.Admin.Pki;
using Ballast.Admin.Setup;

namespace Ballast.Admin.Phases;

/// <summary>The kubeconfigs of the administrators and of the control plane's components.</summary>
internal sealed class KubeconfigPhase : IPhase
{
    public string Name => "kubeconfig";

    public string Title => "Write kubeconfigs";

    public IReadOnlyList<IPhase> Subphases { get; } =
    [
        .. HostFiles.ControlPlaneUsers.Select(Part),
        new Subphase("kubelet", "Write kubelet.conf", c => [c.Paths.Kubeconfig("kubelet.conf")], c => c.Files.KubeletKubeconfig(c.Paths)),
    ];

    public IEnumerable<string> Writes(PhaseContext context) => HostFiles.ControlPlaneUsers.Select(u => context.Paths.Kubeconfig(u.File));

    /// <summary>Excludes the kubelet's kubeconfig: a joining host requests it, and other hosts create it when the kubelet starts.</summary>
    public Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        context.Files.ControlPlaneKubeconfigs();
        return Task.FromResult(context.Cluster.Server);
    }

    private static Subphase Part((string File, CertificateSpec User) kubeconfig) =>
        new(
            Path.GetFileNameWithoutExtension(kubeconfig.File),
            $"Write {kubeconfig.File}",
            c => [c.Paths.Kubeconfig(kubeconfig.File)],
            c => c.Files.Kubeconfig(kubeconfig.File, kubeconfig.User, c.Paths)
        );
}
