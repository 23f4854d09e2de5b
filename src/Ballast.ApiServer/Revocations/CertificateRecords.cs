using System.Text.Json;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Revocations;

namespace Ballast.ApiServer.Revocations;

/// <summary>
/// The keys and values below <see cref="RevocationApi.StoragePrefix"/>. They are no resource, so no client can change them.
/// </summary>
internal static class CertificateRecords
{
    /// <summary>By ID: a <see cref="ClientCertificate"/>.</summary>
    public const string Known = "known/";

    /// <summary>By the UID of a CertificateSigningRequest: the <see cref="ClientCertificate.Parents"/> of what it will get.</summary>
    public const string Requested = "requested/";

    public static GroupResource Resource { get; } = new(ValueCodec.PlainGroup, "certificates");

    public static byte[] Encode<T>(string key, T record) =>
        JsonSerializer.SerializeToUtf8Bytes(new { metadata = new { name = key.Split('/')[^1] }, spec = record }, RevocationApi.Json);

    public static T Decode<T>(StoredObject stored) => JsonSerializer.Deserialize<Stored<T>>(stored.Json.Span, RevocationApi.Json)!.Spec;

    private sealed record Stored<T>(T Spec);
}
