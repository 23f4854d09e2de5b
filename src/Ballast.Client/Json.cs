using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Serialization;
using k8s;

namespace Ballast.Client;

/// <summary>JSON as the API speaks it, in and out of HTTP bodies.</summary>
public static class Json
{
    internal static readonly MediaTypeHeaderValue MediaType = new("application/json");
    internal static readonly MediaTypeHeaderValue MergePatch = new("application/merge-patch+json");
    internal static readonly MediaTypeHeaderValue StrategicMergePatch = new("application/strategic-merge-patch+json");
    internal static readonly MediaTypeHeaderValue ApplyPatch = new("application/apply-patch+yaml");
    internal static readonly MediaTypeHeaderValue JsonPatch = new("application/json-patch+json");

    internal static HttpContent Content<T>(T value) => Text(JsonCodec.Api.Serialize(value), MediaType);

    internal static HttpContent Text(string json, MediaTypeHeaderValue type) =>
        new ByteArrayContent(Encoding.UTF8.GetBytes(json)) { Headers = { ContentType = type } };

    /// <summary>The whole body in memory, so that decoding never waits on the network with a thread.</summary>
    internal static async Task<MemoryStream> BufferAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        var buffer = new MemoryStream((int)Math.Clamp(response.Content.Headers.ContentLength ?? 4096, 0, int.MaxValue));
        await response.Content.CopyToAsync(buffer, cancel);
        buffer.Position = 0;
        return buffer;
    }

    internal static T Read<T>(ReadOnlySpan<byte> json) => JsonCodec.Api.Deserialize<T>(json)!;

    /// <summary>True if both would be the same on the wire, whatever the order of their fields.</summary>
    public static bool Same<T>(T? left, T? right)
        where T : class
    {
        if (ReferenceEquals(left, right))
            return true;
        if (left is null || right is null)
            return false;
        var a = JsonCodec.Api.Serialize(left);
        var b = JsonCodec.Api.Serialize(right);
        return a == b || JsonNode.DeepEquals(JsonNode.Parse(a), JsonNode.Parse(b));
    }

    /// <summary>Whether an API server would store the same for both statuses of a <typeparamref name="T"/>: it drops most zeros.</summary>
    public static bool SameStatus<T, TStatus>(TStatus? left, TStatus right)
        where T : IKubernetesObject, new()
    {
        var kind = new T().Initialize();
        return left is not null && JsonNode.DeepEquals(Stored(left), Stored(right));

        JsonObject Stored(TStatus status) =>
            TypedForm.Apply(
                new()
                {
                    ["kind"] = kind.Kind,
                    ["apiVersion"] = kind.ApiVersion,
                    ["status"] = JsonCodec.Api.SerializeToNode(status),
                }
            );
    }
}
