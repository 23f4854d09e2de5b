using System.Security.Cryptography;
using Ballast.Client;
using Ballast.Client.Certificates;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.Certificates;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.CertificateApproval;

/// <summary>
/// Approves kubelets' requests for client certificates, if the requester may create <c>certificatesigningrequests/selfnodeclient</c>
/// (the node that the certificate is for) or <c>/nodeclient</c> (anyone else, like the holder of a bootstrap token). It also approves
/// their serving certificates, for the names in <see cref="NodeAddresses"/>, and load balancers' renewals.
/// All other requests wait for manual approval.
/// </summary>
public sealed class CertificateApprover : IController
{
    private const int Workers = 5;

    private readonly ControllerContext _context;
    private readonly ResourceClient<V1CertificateSigningRequest> _client;
    private readonly Informer<V1CertificateSigningRequest> _requests;
    private readonly Informer<V1ConfigMap> _addresses;
    private readonly ControllerLoop<string> _loop;
    private readonly ILogger _logger;

    public CertificateApprover(ControllerContext context)
    {
        _context = context;
        _logger = context.Logs.CreateLogger<CertificateApprover>();
        _client = context.Client.Resources<V1CertificateSigningRequest>();
        _requests = context.Informers.For<V1CertificateSigningRequest>();
        _loop = context.Loop<string>("certificate_approver", SyncAsync);
        _requests.AddHandler(r => _loop.Queue.Add(r.Metadata.Name), (_, r) => _loop.Queue.Add(r.Metadata.Name));
        _addresses = context.Informers.For<V1ConfigMap>(ListScope.One(NodeAddresses.Namespace, NodeAddresses.Name));
        _addresses.AddHandler(_ => QueueAll(), (_, _) => QueueAll());
    }

    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(Workers, cancel);

    private void QueueAll()
    {
        foreach (var request in _requests.Store.List())
            _loop.Queue.Add(request.Metadata.Name);
    }

    private async Task SyncAsync(string name, CancellationToken cancel)
    {
        if (_requests.Store.Get("", name) is not { } csr || csr.IsIssued || csr.IsApproved || csr.IsDenied)
            return;
        if (!TryRead(csr, out var asked))
            return;
        if (SignerRules.IsKubeletClient(csr, asked))
            await ApproveClientAsync(csr, asked, cancel);
        else if (csr.Spec.SignerName == SignerNames.KubeletServing)
            await ApproveServingAsync(csr, asked, cancel);
        else if (IsLoadBalancersOwn(csr, asked))
            await ApproveAsync(csr, "Auto approving a load balancer's renewal of its own certificate.", cancel);
    }

    private static bool IsLoadBalancersOwn(V1CertificateSigningRequest csr, RequestedCertificate asked) =>
        csr.Spec.SignerName == Signer.LoadBalancer.Name
        && csr.Spec.Username == Signer.LoadBalancerUser
        && SignerRules.LoadBalancer(csr, asked) is null;

    /// <summary>It denies nothing: an administrator or another approver may know more.</summary>
    private async Task ApproveServingAsync(V1CertificateSigningRequest csr, RequestedCertificate asked, CancellationToken cancel)
    {
        var addresses = _addresses.Store.Get(NodeAddresses.Namespace, NodeAddresses.Name);
        if (ServingRequests.Objection(csr, asked, addresses) is { } objection)
            _context.Events.Event(csr, EventType.Warning, "NotApproved", objection);
        else
            await ApproveAsync(csr, $"Auto approving kubelet serving certificate for the names in {NodeAddresses.Name}.", cancel);
    }

    private async Task ApproveClientAsync(V1CertificateSigningRequest csr, RequestedCertificate asked, CancellationToken cancel)
    {
        if (csr.Spec.Username == asked.Subject.CommonName && await MayAsync(csr, "selfnodeclient", cancel))
            await ApproveAsync(csr, "Auto approving self kubelet client certificate after SubjectAccessReview.", cancel);
        else if (await MayAsync(csr, "nodeclient", cancel))
            await ApproveAsync(csr, "Auto approving kubelet client certificate after SubjectAccessReview.", cancel);
        else
            throw new NotPermittedYetException(csr.Metadata.Name); // the role may be granted later, so retry with backoff
    }

    private bool TryRead(V1CertificateSigningRequest csr, out RequestedCertificate asked)
    {
        try
        {
            asked = RequestedCertificate.Of(csr);
            return true;
        }
        catch (Exception malformed)
            when (malformed is CryptographicException or ArgumentException or System.Formats.Asn1.AsnContentException)
        {
            _logger.LogInformation(
                "The request in CertificateSigningRequest {Name} cannot be read: {Message}",
                csr.Metadata.Name,
                malformed.Message
            );
            asked = null!;
            return false;
        }
    }

    private async Task<bool> MayAsync(V1CertificateSigningRequest csr, string subresource, CancellationToken cancel)
    {
        var review = await _context
            .Client.Resources<V1SubjectAccessReview>()
            .CreateAsync(
                new()
                {
                    Metadata = new(),
                    Spec = new()
                    {
                        User = csr.Spec.Username,
                        Uid = csr.Spec.Uid,
                        Groups = csr.Spec.Groups,
                        Extra = csr.Spec.Extra,
                        ResourceAttributes = new()
                        {
                            Group = "certificates.k8s.io",
                            Resource = "certificatesigningrequests",
                            Verb = "create",
                            Version = "*",
                            Subresource = subresource,
                        },
                    },
                },
                cancel
            );
        return review.Status?.Allowed == true;
    }

    private Task ApproveAsync(V1CertificateSigningRequest csr, string message, CancellationToken cancel) =>
        _client.UpdateAsync(csr.WithCondition("Approved", "AutoApproved", message, _context.Now), "approval", cancel);

    private sealed class NotPermittedYetException(string name)
        : HttpRequestException($"recognized csr \"{name}\" as a kubelet's but subject access review was not approved");
}
