using System.Text.Json.Nodes;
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
        RevocationApi.Json.SerializeToUtf8Bytes(
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = key.Split('/')[^1] },
                ["spec"] = RevocationApi.Json.SerializeToNode(record),
            }
        );

    public static T Decode<T>(StoredObject stored) => RevocationApi.Json.Deserialize<Stored<T>>(stored.Json.Span)!.Spec;

    internal sealed record Stored<T>(T Spec);
}
