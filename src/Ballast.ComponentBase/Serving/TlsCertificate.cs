using System.Security.Cryptography.X509Certificates;

namespace Ballast.ComponentBase.Serving;

public static class TlsCertificate
{
    /// <summary>A certificate with its key, in a form that TLS can use. That of Windows takes no key that is only in memory.</summary>
    public static X509Certificate2 FromPem(string certificate, string key)
    {
        var loaded = X509Certificate2.CreateFromPem(certificate, key);
        if (!OperatingSystem.IsWindows())
            return loaded;
        using (loaded)
            return X509CertificateLoader.LoadPkcs12(loaded.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.Exportable);
    }
}
