using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Certificates;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Kubelet.Certificates;

/// <summary><c>--bootstrap-kubeconfig</c>: gets the first client certificate with a token, and writes the kubeconfig.</summary>
/// <param name="api">Has the token.</param>
/// <param name="cluster">The <c>cluster</c> of the new kubeconfig.</param>
internal sealed class TlsBootstrap(
    ApiClient api,
    JsonObject cluster,
    string kubeconfig,
    string rootFolder,
    string node,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    public static JsonObject ClusterOf(string kubeconfig)
    {
        var config = KubeconfigReader.Load(kubeconfig);
        var authorities = Encoding.ASCII.GetBytes(config.SslCaCerts?.ExportCertificatePems() ?? "");
        return new()
        {
            ["server"] = config.Host,
            ["certificate-authority-data"] = authorities.Length > 0 ? Convert.ToBase64String(authorities) : null,
            ["tls-server-name"] = config.TlsServerName,
            ["insecure-skip-tls-verify"] = config.SkipTlsVerify ? true : null,
        };
    }

    /// <summary>Returns once the kubeconfig is there. It appears whole, or not at all.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (var wait = Retries.Initial; ; wait = Retries.Next(wait))
        {
            try
            {
                using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
                var request = new CertificateRequest(SigningRequests.SubjectOf(node), key, HashAlgorithmName.SHA256);
                Save(
                    await new SigningRequests(api, time, logger).IssueAsync(request, Signer.KubeletClient, cancel),
                    key.ExportECPrivateKeyPem() + "\n"
                );
                return;
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                logger.LogError("Failed to get a client certificate with --bootstrap-kubeconfig, will retry: {Error}", e.ApiMessage);
            }
            await Task.Delay(wait, time, cancel);
        }
    }

    private void Save(string certificatePem, string keyPem)
    {
        var pair = new ClientCertificateStore(kubeconfig, rootFolder, time).SavePair(certificatePem, keyPem);
        var document = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Config",
            ["clusters"] = Named("cluster", cluster.DeepClone()),
            ["users"] = Named("user", new JsonObject { ["client-certificate"] = pair, ["client-key"] = pair }),
            ["contexts"] = Named("context", new JsonObject { ["cluster"] = "default", ["user"] = "default" }),
            ["current-context"] = "default",
        };
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(kubeconfig))!);
        ClientCertificateStore.Write(kubeconfig, document + "\n");

        static JsonArray Named(string kind, JsonNode value) => new(new JsonObject { ["name"] = "default", [kind] = value });
    }
}
