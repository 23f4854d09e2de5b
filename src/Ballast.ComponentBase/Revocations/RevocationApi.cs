using System.Text.Json;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.ComponentBase.Revocations;

/// <summary>How revocations are sent and stored. See docs/internals/revocation.md.</summary>
public static class RevocationApi
{
    /// <summary>Of an API server: every <see cref="ClientCertificate"/> that it knows.</summary>
    public const string Certificates = "/certificates";

    /// <summary>Of API servers and kubelets: every <see cref="Revocation"/> that they enforce.</summary>
    public const string Revocations = "/revocations";

    /// <summary>
    /// Keeps the answer open, with a line for each addition. Its value is the client's <see cref="RevocationSet.Digest"/>.
    /// </summary>
    public const string Follow = "follow";

    /// <summary>Leaves out what was revoked before this Unix time.</summary>
    public const string Since = "since";

    /// <summary>Below the API servers' prefix in etcd.</summary>
    public const string StoragePrefix = "ballast/certificates";

    /// <summary>Below <see cref="StoragePrefix"/>.</summary>
    public const string RevokedKeys = "revoked/";

    public static JsonCodec Json { get; } =
        new(
            new(JsonSerializerDefaults.Web)
            {
                DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
                RespectNullableAnnotations = true,
                RespectRequiredConstructorParameters = true,
            }
        );

    /// <summary>As one line.</summary>
    public static string Write<T>(IEnumerable<T> items) => Json.Serialize(items) + "\n";

    public static string WriteSince(RevocationSet set, string? since) =>
        Write(long.TryParse(since, out var seconds) ? set.Entries.Where(entry => entry.Time.ToUnixTimeSeconds() >= seconds) : set.Entries);

    /// <exception cref="JsonException">It is no array of revocations.</exception>
    public static IReadOnlyList<Revocation> ParseEntries(string json) =>
        [.. Json.Deserialize<Revocation?[]>(json)?.OfType<Revocation>() ?? []];
}
