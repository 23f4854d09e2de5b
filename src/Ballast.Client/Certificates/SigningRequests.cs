using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.ComponentBase.Waiting;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Certificates;

/// <summary>Has the cluster sign a certificate of a component.</summary>
public sealed class SigningRequests(ApiClient api, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    private readonly ResourceClient<V1CertificateSigningRequest> _requests = api.Resources<V1CertificateSigningRequest>();

    public static X500DistinguishedName SubjectOf(string node)
    {
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName($"system:node:{node}");
        name.AddOrganizationName("system:nodes");
        return name.Build();
    }

    /// <returns>The certificate, in PEM.</returns>
    public async Task<string> IssueAsync(CertificateRequest request, Signer signer, CancellationToken cancel)
    {
        var csr = await _requests.CreateAsync(
            new V1CertificateSigningRequest
            {
                Metadata = new V1ObjectMeta { GenerateName = "csr-" },
                Spec = new V1CertificateSigningRequestSpec
                {
                    Request = Encoding.ASCII.GetBytes(request.CreateSigningRequestPem()),
                    SignerName = signer.Name,
                    Usages = ["digital signature", $"{signer.Kind} auth"],
                },
            },
            cancel
        );
        logger.LogInformation("Waiting for a {Kind} certificate {CertificateSigningRequest}", signer.Kind, csr.Metadata.Name);
        return await IssuedAsync(csr.Metadata.Name, cancel);
    }

    private async Task<string> IssuedAsync(string name, CancellationToken cancel)
    {
        for (var poll = new Poll(PollEvery, Timeout, time); !poll.IsOver; await poll.NextAsync(cancel))
        {
            var csr = await _requests.GetAsync(null, name, cancel);
            if (csr.Status?.Certificate is { Length: > 0 } certificate)
                return Encoding.ASCII.GetString(certificate);
            if (csr.Status?.Conditions?.FirstOrDefault(c => c.Type is "Denied" or "Failed") is { } refusal)
                throw new InvalidOperationException($"the request {name} was refused: {refusal.Type}, {refusal.Message ?? refusal.Reason}");
        }
        throw new TimeoutException($"nobody signed the request {name} within {Timeout.TotalMinutes:0} min");
    }
}
