using System.Text.Json;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>Objects by <c>spec.nodeName</c>, so that a kubelet's list reads only its own. Guarded by its owner.</summary>
internal sealed class NodeIndex(IEnumerable<StoredObject> sorted)
{
    public const string Field = "spec.nodeName";

    private readonly Dictionary<string, Snapshot> _nodes = sorted
        .Where(stored => stored.NodeName.Length > 0)
        .GroupBy(stored => stored.NodeName)
        .ToDictionary(node => node.Key, Snapshot.From);

    /// <summary>What each node watches its own part of.</summary>
    public static bool Covers(GroupResource resource) =>
        resource is ("", "pods") or ("resource.k8s.io", "resourceslices") or ("certificates.k8s.io", "podcertificaterequests");

    /// <summary>Null if an object is damaged. Selectors then meet that object themselves, and the server can still become ready.</summary>
    public static NodeIndex? TryBuild(IEnumerable<StoredObject> sorted)
    {
        try
        {
            return new(sorted);
        }
        catch (StorageException damaged) when (damaged.Error == StorageError.Corrupt)
        {
            return null;
        }
    }

    /// <exception cref="StorageException"><see cref="StorageError.Corrupt"/>. A kubelet would stop a pod that was left out.</exception>
    public static string ReadField(StoredObject stored)
    {
        var reader = new Utf8JsonReader(stored.Json.Span, JsonText.StoredReader);
        try
        {
            reader.Read();
            return Enter(ref reader, "spec"u8) && Enter(ref reader, "nodeName"u8) && reader.TokenType == JsonTokenType.String
                ? reader.GetString()!
                : "";
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new StorageException(StorageError.Corrupt, $"the value stored at {stored.Key} is not JSON: {e.Message}", e);
        }
    }

    public Snapshot Of(string node) => _nodes.GetValueOrDefault(node, Snapshot.Empty);

    public void Apply(Change change)
    {
        // First, because it may throw, and the object must then stay listed.
        var after = change.IsDelete ? "" : change.Object.NodeName;
        if (change.Previous is { NodeName: { Length: > 0 } before } previous)
        {
            if (Of(before).Without(previous.Key) is { Count: > 0 } rest)
                _nodes[before] = rest;
            else
                _nodes.Remove(before);
        }
        if (after.Length > 0)
            _nodes[after] = Of(after).With(change.Object);
    }

    /// <summary>Moves from the start of an object to the value of one of its properties.</summary>
    private static bool Enter(ref Utf8JsonReader reader, ReadOnlySpan<byte> property)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
            return false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals(property))
                return reader.Read();
            reader.Skip();
        }
        return false;
    }
}
