using Ballast.Admin.Status;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>No certificate is about to expire.</summary>
internal sealed class CertificatesCheck : ICheck
{
    private static readonly TimeSpan Urgent = TimeSpan.FromDays(7);

    public string Name => HealthChecks.Certificates;

    public string Passed => "no certificate expires within 30 days";

    public IEnumerable<Finding> Run(ClusterFacts cluster)
    {
        var onHosts = cluster.Status.OrNull?.Certificates ?? [];
        var served = (cluster.Servers.OrNull ?? [])
            .Append(cluster.Endpoint)
            .Select(s => s.Anonymous.OrNull?.Certificate)
            .OfType<CertificateStatus>();
        var others = onHosts.Count > 0 ? onHosts : cluster.KubeconfigFiles.Value.SelectMany(k => k.Certificates);
        foreach (
            var finding in others.Concat(served).Select(c => Judge(c, cluster.Now, cluster.Remedies)).Where(f => f.Severity != Severity.Ok)
        )
            yield return finding;
        if (!cluster.Remedies.IsLocal)
            yield return new(
                Severity.Unknown,
                "certificate files on other machines were not checked",
                "serving certificates and those on this machine were",
                cluster.Remedies.Choose("certs check-expiration", "kubeadm certs check-expiration", "k3s certificate check")
            )
            {
                IsOfOtherHosts = true,
            };
    }

    public static Finding Judge(CertificateStatus certificate, DateTimeOffset now, Remedies remedies)
    {
        var left = certificate.NotAfter - now;
        var isAuthority = certificate.Name is "ca" or "etcd/ca" or "front-proxy-ca";
        return new(
            left < Urgent ? Severity.Critical
                : left < CertificateStatus.RenewWithin ? Severity.Warning
                : Severity.Ok,
            $"{certificate.Name} of {certificate.Host} {(left < TimeSpan.Zero ? "has expired" : $"expires in {left.TotalDays:0.#} days")}",
            certificate.NotAfter == DateTimeOffset.MinValue ? "it cannot be read" : $"not valid after {certificate.NotAfter:u}",
            certificate.ExternallyManaged ? remedies.Choose("certs check-expiration", "") + "  # its CA is external: get a new one there"
                : isAuthority
                    ? remedies.Choose(
                        "certs rotate-ca",
                        "kubeadm certs check-expiration  # a CA is rotated by hand",
                        "k3s certificate rotate-ca --help"
                    )
                : remedies.Choose("certs renew all", "kubeadm certs renew all  # then restart the control plane", "systemctl restart k3s")
        );
    }
}
