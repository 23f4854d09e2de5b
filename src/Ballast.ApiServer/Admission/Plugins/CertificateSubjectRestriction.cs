using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>No client certificate for <c>system:masters</c> comes out of the API: it could never be revoked.</summary>
internal sealed class CertificateSubjectRestriction : IValidatingAdmission
{
    private const string ClientSigner = "kubernetes.io/kube-apiserver-client";

    public string Name => "CertificateSubjectRestriction";

    public bool Handles(AdmissionOperation operation) => operation == AdmissionOperation.Create;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (
            !attributes.Is(SignerPermission.Group, "certificatesigningrequests")
            || SignerPermission.SignerOf(attributes.Document) != ClientSigner
        )
            return default;
        if (RequestedCertificate.SubjectOf(attributes).Organizations.Contains("system:masters"))
            throw attributes.Forbid($"use of {ClientSigner} signer with system:masters group is not allowed");
        return default;
    }
}
