using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>The server's certificate: that of <c>--tls-cert-file</c>, else the one in <c>--cert-dir</c>, else one in memory.</summary>
internal static class ServingCertificate
{
    private const string Component = "kube-apiserver";

    /// <exception cref="UsageException">The files are there, and cannot be used.</exception>
    public static Func<X509Certificate2> For(ApiServerOptions options, ComponentContext context)
    {
        var (certificate, key) = options is { TlsCertFile: "", TlsPrivateKeyFile: "", CertDirectory.Length: > 0 }
            ? InDirectory(options, context)
            : (options.TlsCertFile, options.TlsPrivateKeyFile);
        return SecureServing.CertificateFrom(certificate, key, Component, options.AdvertiseAddress, context);
    }

    /// <summary>Empty paths if there is no pair, and none can be written.</summary>
    private static (string Certificate, string Key) InDirectory(ApiServerOptions options, ComponentContext context)
    {
        var certificate = Path.Combine(options.CertDirectory, "apiserver.crt");
        var key = Path.Combine(options.CertDirectory, "apiserver.key");
        var hasCertificate = File.Exists(certificate);
        var hasKey = File.Exists(key);
        if (hasCertificate != hasKey)
            throw new UsageException(
                $"--cert-dir: {(hasKey ? certificate : key)} is missing: add it, or remove {(hasKey ? key : certificate)}"
            );
        var log = context.Logs.CreateLogger(Component);
        try
        {
            if (hasCertificate)
                return (certificate, key);
            Generate(certificate, key, options, context.Time);
            log.LogInformation("Generated self-signed cert ({Certificate}, {Key})", certificate, key);
            return (certificate, key);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Earlier releases ignored the flag, so a server may have a folder that it cannot write to.
            log.LogWarning("--cert-dir cannot be written, so the certificate is kept in memory: {Reason}", failure.Message);
            return ("", "");
        }
    }

    private static void Generate(string certificateFile, string keyFile, ApiServerOptions options, TimeProvider time)
    {
        var service = KubernetesService.FirstAddress(IPNetwork.Parse(options.ServiceClusterIpRanges[0]));
        string[] names = [$"{IPAddress.Loopback}", $"{service}", "kubernetes.default.svc", "kubernetes.default", "kubernetes"];
        using var made = SelfSignedCertificate.Create(Component, options.AdvertiseAddress, time, names);
        using var key = made.GetECDsaPrivateKey()!;
        Directory.CreateDirectory(options.CertDirectory);
        PrivateFile.Create(keyFile, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(certificateFile, made.ExportCertificatePem());
    }
}
