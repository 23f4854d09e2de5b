using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.Client;
using Ballast.Client.Certificates;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer;

/// <summary>
/// Renews the certificate in <c>load-balancer.conf</c>: a host that is only a load balancer has no CA's key and no kubelet.
/// </summary>
internal sealed class KubeconfigRotation(string path, ApiClient api, TimeProvider time, ILogger logger)
    : CertificateRotation(Signer.LoadBalancer, api, time, Random.Shared, logger)
{
    private readonly KubeconfigFile _file = new(path);
    private string? _replaced;

    protected override bool IsNeeded => false;

    protected override string LastRotationFile => path + ".rotation.pem";

    /// <param name="balancer">Its requests go through the load balancer itself.</param>
    public static async Task RunAsync(string path, IPEndPoint balancer, TimeProvider time, ILogger logger, CancellationToken cancel)
    {
        using var api = ClientFactory.CreateDirect(path, balancer, "ballast-load-balancer");
        await new KubeconfigRotation(path, api, time, logger).RunAsync(cancel);
    }

    /// <summary>Somebody else renews a node's certificate, or one that is in a file of its own.</summary>
    public static bool Renews(KubeconfigFile.Loaded kubeconfig) =>
        kubeconfig.ClientCertificate?.Subject == $"CN={Signer.LoadBalancerUser}"
        && new KubeconfigDocument(ConfigurationFile.Parse(kubeconfig.Text, "")).CurrentUser["client-certificate-data"].IsSet;

    protected override X509Certificate2? Current()
    {
        var now = _file.Current;
        _replaced = now.ClientCertificate?.Thumbprint;
        return Renews(now) ? new(now.ClientCertificate!) : null;
    }

    protected override void Save(string certificatePem, string keyPem)
    {
        var now = _file.Current;
        // The old one may be about to be revoked, with all that was issued through it.
        if (now.ClientCertificate?.Thumbprint != _replaced)
            throw new InvalidOperationException($"{path} has got another certificate meanwhile, which stays");
        var kubeconfig = new KubeconfigDocument(ConfigurationFile.Parse(now.Text, path));
        kubeconfig.Embed(kubeconfig.CurrentUser, "client-certificate", certificatePem);
        kubeconfig.Embed(kubeconfig.CurrentUser, "client-key", keyPem);
        AtomicFile.Write(Path.GetFullPath(path), kubeconfig.Render(), AtomicFile.Secret);
    }
}
