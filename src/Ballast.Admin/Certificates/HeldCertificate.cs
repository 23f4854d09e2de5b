using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Admin.Certificates;

/// <summary>A client certificate of the cluster's CA in a host's files.</summary>
/// <param name="Name">As <see cref="HostCertificate"/> has it.</param>
/// <param name="IsRenewable">The CA's key is at hand.</param>
public sealed record HeldCertificate(string Host, string Name, ClientCertificate Certificate, bool IsRenewable)
{
    /// <param name="authorities">Where the CA's key is.</param>
    public static IEnumerable<HeldCertificate> On(string host, HostPaths paths, HostPaths authorities)
    {
        foreach (var kind in HostCertificate.All.Where(kind => kind is { Authority: "ca", Name: not "apiserver" } && kind.IsOn(paths)))
        {
            if (kind.Read(paths) is not { } pair)
                continue;
            using var certificate = HostCertificate.Parse(pair.CertificatePem, kind.Name);
            yield return new(host, kind.Name, ClientCertificate.Of(certificate), File.Exists(authorities.Pki("ca.key")));
        }
    }

    public override string ToString() => $"{Name} on {Host}";
}
