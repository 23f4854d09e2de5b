using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.ServiceAccounts;

namespace Ballast.ApiServer.Server;

/// <summary>
/// A server from before a rotation would refuse all current tokens, and accept retired ones. So each server names its keys in its lease,
/// and such a one stays out of service. A lease ends with its server, so the last server always serves.
/// </summary>
/// <param name="address">The name of this server's own lease.</param>
internal sealed class OutdatedKeyCheck(TokenKeySet own, string address, IObjectStore leases)
{
    public const string Name = "service-account-key";

    /// <summary><c>SIGNS;ACCEPTS,…;REPLACED,…</c></summary>
    private const string Annotation = "ballast.dev/token-keys";

    public JsonObject AddTo(JsonObject annotations)
    {
        if (own.Replaced is not [])
            annotations[Annotation] = $"{own.Signs};{string.Join(',', own.Accepts)};{string.Join(',', own.Replaced)}";
        return annotations;
    }

    /// <summary>Why this server must not serve; null if it may.</summary>
    public async ValueTask<string?> FailureAsync(CancellationToken cancel) =>
        (await leases.ListAsync(new("") { Consistency = ReadConsistency.Any }, cancel)).Objects.FirstOrDefault(IsNewer) is { } newer
            ? $"the API server at {newer.Key} has replaced this one's service-account key; ballast apply brings this host the new keys"
            : null;

    private bool IsNewer(StoredObject lease) =>
        lease.Key != address
        && KeysIn(lease).Split(';') is [var signs, var accepts, var replaced, ..]
        && own.IsOlderThan(new(signs, accepts.Split(','), replaced.Split(',')));

    /// <summary>Each version of a lease is parsed once, and not for every <c>/readyz</c>.</summary>
    private string KeysIn(StoredObject lease) => Encoding.UTF8.GetString(lease.FormFor(this, ReadAnnotation).Span);

    private static ReadOnlyMemory<byte> ReadAnnotation(StoredObject lease) =>
        Encoding.UTF8.GetBytes(lease.ToDocument().Text("metadata", "annotations", Annotation) ?? "");
}
