using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Drift;

/// <summary>Writes <c>kubelet.conf</c> again: from the certificate that the kubelet keeps, or else with the host's key of the CA.</summary>
internal sealed class LostKubeletKubeconfig(HostSpec spec, TimeProvider time)
{
    private readonly HostPaths _paths = spec.Host.Paths;

    private string Kubeconfig => _paths.Kubeconfig("kubelet.conf");

    /// <summary>Null if the host has the file.</summary>
    public HostChange? Find()
    {
        if (!HostIdentity.HasLostKubeconfig(_paths))
            return null;
        if (File.Exists(_paths.KubeletClientPair) || !FileChecks.IsMissing(_paths.Pki("ca.key")))
            return new(ChangeKind.Certificate, $"write {Kubeconfig}", Kubeconfig);
        return new(ChangeKind.Held, $"it has lost {Kubeconfig}, and lacks the key of the CA: have your CA issue that file", Kubeconfig);
    }

    /// <returns>False if the host has the file, or cannot make it.</returns>
    public bool TryWrite()
    {
        if (Find()?.Kind != ChangeKind.Certificate)
            return false;
        var files = new HostFiles(spec.Cluster, spec.Host, time);
        if (!File.Exists(_paths.KubeletClientPair))
        {
            AtomicFile.Delete(Kubeconfig);
            files.KubeletKubeconfig(_paths);
            return true;
        }
        var pem = File.ReadAllText(_paths.KubeletClientPair);
        var pair = new KeyPair(string.Concat(PemText.Blocks(pem, "CERTIFICATE")), string.Concat(PemText.Blocks(pem, "PRIVATE KEY")));
        files.KubeconfigFor(files.KubeletUser, onHost: true).Write(Kubeconfig, File.ReadAllText(_paths.Pki("ca.crt")), pair);
        return true;
    }
}
