using Ballast.ApiServer.Groups.Certificates;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>The sources <c>podCertificate</c> and <c>clusterTrustBundle</c> of a projected volume.</summary>
internal static class CertificateProjections
{
    /// <returns>The paths of the files that the source makes.</returns>
    public static Field[] Check(Field source) =>
        source["podCertificate"].IsPresent ? CheckCertificate(source["podCertificate"])
        : source["clusterTrustBundle"].IsPresent ? CheckBundle(source["clusterTrustBundle"])
        : [];

    private static Field[] CheckCertificate(Field certificate)
    {
        SignerNames.Check(certificate["signerName"]);
        PodCertificateRequests.CheckUserAnnotations(certificate["userAnnotations"]);
        certificate["keyType"].RequiredOneOf("RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519");
        var lifetime = certificate["maxExpirationSeconds"];
        var longest = PodCertificateRequests.MaxLifetimeOf(certificate["signerName"].Text);
        if (lifetime.Number < 3600)
            lifetime.Invalid("if provided, maxExpirationSeconds must be >= 3600");
        if (lifetime.Number > longest)
            lifetime.Invalid($"if provided, maxExpirationSeconds must be <= {longest}");
        Field[] paths = [certificate["credentialBundlePath"], certificate["keyPath"], certificate["certificateChainPath"]];
        if (paths.All(path => path.IsEmpty))
            certificate.Missing("specify at least one of credentialBundlePath, keyPath, and certificateChainPath");
        return [.. paths.Where(path => !path.IsEmpty)];
    }

    private static Field[] CheckBundle(Field bundle)
    {
        var name = bundle["name"];
        var signer = bundle["signerName"];
        var selector = bundle["labelSelector"];
        if (name.IsPresent && signer.IsPresent)
            bundle.InvalidAsAWhole("only one of name and signerName may be used");
        else if (signer.IsPresent)
            SignerNames.Check(signer);
        else if (name.IsPresent)
            name.Required("must be a valid object name");
        else
            bundle.Missing("either name or signerName must be specified");
        if (name.IsPresent && selector.IsPresent)
            selector.InvalidAsAWhole("labelSelector must be unset if name is specified");
        else if (selector.IsPresent)
            selector.LabelSelector();
        return [bundle["path"]];
    }
}
