using System.Security.Cryptography;
using System.Text;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Certificates;

/// <summary>
/// Gets a kubelet its client certificate: a CertificateSigningRequest, which the cluster approves and signs. The key never leaves the host.
/// </summary>
/// <param name="api">The API, as someone whose requests for the node are approved: the node itself, or a joining host.</param>
/// <param name="node">The node's name.</param>
/// <param name="timeout">How long the cluster may take.</param>
internal sealed class NodeCertificateRequest(ApiClient api, string node, TimeSpan timeout, TimeProvider time)
{
    private const string Signer = "kubernetes.io/kube-apiserver-client-kubelet";
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(300);

    private readonly ResourceClient<V1CertificateSigningRequest> _requests = api.Resources<V1CertificateSigningRequest>();

    /// <param name="key">The key to certify.</param>
    /// <exception cref="ClusterException">It was refused, or nobody signed it in time.</exception>
    public async Task<KeyPair> RunAsync(AsymmetricAlgorithm key, CancellationToken cancel)
    {
        var name = $"node-csr-{Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()))[..40]}";
        await _requests.CreateAsync(
            new()
            {
                Metadata = new() { Name = name },
                Spec = new()
                {
                    Request = Encoding.ASCII.GetBytes(
                        CertificateAuthority.Request(HostFiles.NodeUser(node), key).CreateSigningRequestPem()
                    ),
                    SignerName = Signer,
                    Usages = ["digital signature", "client auth"],
                },
            },
            cancel
        );
        return new(await IssuedAsync(name, cancel), key.PrivateKeyPem());
    }

    private async Task<string> IssuedAsync(string name, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, timeout, time);
        do
        {
            var csr = await _requests.GetAsync(null, name, cancel);
            if (csr.Status?.Certificate is { Length: > 0 } certificate)
                return Encoding.ASCII.GetString(certificate);
            if (csr.Status?.Conditions?.FirstOrDefault(c => c.Type is "Denied" or "Failed") is { } refusal)
                throw new ClusterException($"the certificate of {node} was refused: {refusal.Type}, {refusal.Message ?? refusal.Reason}");
        } while (await poll.NextAsync(cancel));
        throw new ClusterException($"nobody signed the certificate of {node} {poll.Within}")
        {
            Hint =
                $"check that a controller manager leads, and that the request is approved: kubectl get csr {name}. If the cluster's CA "
                + "is external, nobody in it can sign: put a kubelet.conf from that CA on this host, and run the command again",
        };
    }
}
