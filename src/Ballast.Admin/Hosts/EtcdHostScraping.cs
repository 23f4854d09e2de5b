using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>Has the kubelet of a host of the role etcd trust the monitors' certificate too. etcd itself never does.</summary>
public sealed class EtcdHostScraping(HostPaths paths)
{
    private string Authority => paths.Pki("etcd/ca.crt");

    private string Bundle => Path.Combine(paths.Settings, "kubelet-clients.pem");

    /// <summary>Exists while the kubelet runs with the bundle, and never during a change.</summary>
    private string Applied => Path.Combine(paths.Settings, "monitor.pem");

    private string AppliedCertificate => File.Exists(Applied) ? File.ReadAllText(Applied) : "";

    /// <returns>The certificate that is trusted; null for none, and empty if a change is unfinished.</returns>
    public string? Trusted()
    {
        if (!File.Exists(Bundle))
            return null;
        var certificate = AppliedCertificate;
        var isNamed = File.Exists(paths.KubeletConfig) && File.ReadAllText(paths.KubeletConfig).Contains(Bundle, StringComparison.Ordinal);
        return isNamed && File.ReadAllText(Bundle) == BundleWith(certificate) ? certificate : "";
    }

    /// <summary>Safe to repeat. Whenever it is interrupted, the kubelet's configuration names a file that exists.</summary>
    /// <param name="certificate">Null to trust etcd's CA alone again.</param>
    /// <exception cref="ClusterException">Somebody has given the kubelet another CA.</exception>
    public async Task TrustAsync(string? certificate, Func<Task> restartKubelet)
    {
        Configure(certificate);
        await restartKubelet();
        if (certificate is null)
            AtomicFile.Delete(Bundle);
        else
            AtomicFile.Write(Applied, certificate, AtomicFile.Public);
    }

    /// <summary>After a change of etcd's CA. The kubelet reloads the bundle. An unfinished change stays unfinished.</summary>
    internal void FollowAuthority()
    {
        if (File.Exists(Bundle))
            AtomicFile.Write(Bundle, BundleWith(AppliedCertificate), AtomicFile.Public);
    }

    private void Configure(string? certificate)
    {
        var (from, to) = certificate is null ? (Bundle, Authority) : (Authority, Bundle);
        var configuration = File.ReadAllText(paths.KubeletConfig).Replace(from, to, StringComparison.Ordinal);
        if (certificate is not null && !configuration.Contains(Bundle, StringComparison.Ordinal))
            throw new ClusterException($"clientCAFile in {paths.KubeletConfig} was changed") { Hint = $"set it to {Authority}" };
        AtomicFile.Delete(Applied);
        if (certificate is not null)
            AtomicFile.Write(Bundle, BundleWith(certificate), AtomicFile.Public);
        AtomicFile.Write(paths.KubeletConfig, configuration, AtomicFile.Secret);
    }

    private string BundleWith(string certificate) => $"{File.ReadAllText(Authority).TrimEnd()}\n{certificate}";
}
