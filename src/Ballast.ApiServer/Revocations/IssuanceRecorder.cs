using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Serving;
using static Ballast.ApiServer.Revocations.CertificateRecords;

namespace Ballast.ApiServer.Revocations;

/// <summary>
/// Records with whose certificates a CertificateSigningRequest was made and approved, and what it got. That is a part of the request's own
/// writes, so it is neither lost if the request is deleted at once, nor forged by impersonation or a webhook.
/// </summary>
internal sealed class IssuanceRecorder(IObjectStore records, CertificateAuthorities authorities) : IWriteEffects
{
    /// <summary>It approves for every node.</summary>
    private const string AutoApprover = "system:kube-controller-manager";

    public async Task<IReadOnlyList<WriteCondition>> PrepareAsync(
        ResourceRequest request,
        JsonObject? document,
        JsonObject? old,
        CancellationToken cancel
    )
    {
        var key = Requested + (document ?? old)!.Text("metadata", "uid");
        var noted = await records.GetAsync(key, ReadConsistency.Linearizable, cancel);
        if (document is null)
            return noted is null ? [] : [new(PathOf(key), noted.Version) { IsDeleted = true }];

        var parents = noted is null ? [] : Decode<Request>(noted).Parents;
        if (old is null || (old.Condition("Approved") is null && document.Condition("Approved") is not null))
        {
            return request.User.Certificate is { } own && (old is null || own.User != AutoApprover)
                ? [Put(key, noted, new Request([.. parents.Union([own.Id])]))]
                : [];
        }
        // The first record stays. Else whoever may sign could make any certificate a descendant of their own.
        if (
            NewlyIssued(document, old) is not { } issued
            || await records.GetAsync(Known + issued.Id, ReadConsistency.Linearizable, cancel) is not null
        )
            return [];
        return [Put(Known + issued.Id, null, issued with { RequestedBy = document.Text("spec", "username"), Parents = parents })];
    }

    private ClientCertificate? NewlyIssued(JsonObject document, JsonObject old)
    {
        if (old.Text("status", "certificate").Length > 0 || document.Text("status", "certificate") is not { Length: > 0 } pem)
            return null;
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(Encoding.ASCII.GetString(Convert.FromBase64String(pem)));
            var isForClients = document
                .Text("spec", "signerName")
                .StartsWith("kubernetes.io/kube-apiserver-client", StringComparison.Ordinal);
            return isForClients || authorities.Verify(certificate) is null
                ? ClientCertificate.Of(certificate, authorities.Certificates)
                : null;
        }
        catch (Exception malformed) when (malformed is CryptographicException or AsnContentException or ArgumentException)
        {
            return null; // The authenticator cannot read it either.
        }
    }

    private static WriteCondition Put<T>(string key, StoredObject? old, T record) =>
        new(PathOf(key), old?.Version ?? 0, new(Resource, Encode(key, record)));

    private static string PathOf(string key) => $"{RevocationApi.StoragePrefix}/{key}";

    internal sealed record Request(IReadOnlyList<string> Parents);
}
