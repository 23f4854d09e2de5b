using System.Text.Json;
using k8s.Models;

namespace Ballast.Client;

/// <summary>Reads a list's body as it arrives. Its JSON is several times what is kept of it, so it is not held whole.</summary>
/// <param name="decode">Gets each item's JSON, which it must not keep.</param>
/// <param name="isLate">Whether the server might end the answer before it is decoded. The rest is then fetched at once.</param>
internal sealed class ListStream<TItem>(Func<ArraySegment<byte>, TItem> decode, Func<bool>? isLate = null)
{
    private const int FirstSize = 1024;
    private const int UsualSize = 64 * 1024;

    private readonly List<TItem> _items = [];
    private V1ListMeta? _metadata;
    private JsonReaderState _state = new(RawJson.AnyDepth);

    /// <exception cref="JsonException">It is not a list, or was cut short.</exception>
    public async Task<ResourceList<TItem>> ReadAsync(Stream body, CancellationToken cancel)
    {
        var buffer = new byte[FirstSize];
        var held = 0;
        using var rest = new MemoryStream();
        while (true)
        {
            if (body != rest && isLate?.Invoke() == true)
            {
                await body.CopyToAsync(rest, cancel);
                body = rest;
                rest.Position = 0;
            }
            held += await body.ReadAtLeastAsync(buffer.AsMemory(held), buffer.Length - held, throwOnEndOfStream: false, cancel);
            var isLast = held < buffer.Length;
            var taken = Take(new(buffer, 0, held), isLast);
            if (isLast)
                return new() { Metadata = _metadata ?? throw new JsonException("the list has no metadata"), Items = _items };
            held -= taken;
            // What is left over is scanned again, so it should be a small share.
            var next = buffer.Length < UsualSize || held > buffer.Length / 2 ? new byte[buffer.Length * 4] : buffer;
            buffer.AsSpan(taken, held).CopyTo(next);
            buffer = next;
        }
    }

    /// <summary>Takes the items and fields that are whole. Returns how many bytes they are.</summary>
    private int Take(ArraySegment<byte> json, bool isLast)
    {
        var reader = new Utf8JsonReader(json, isLast, _state);
        var taken = 0;
        while (reader.Read() && TryTake(json, ref reader))
        {
            taken = (int)reader.BytesConsumed;
            _state = reader.CurrentState;
        }
        return taken;
    }

    private bool TryTake(ArraySegment<byte> json, ref Utf8JsonReader reader)
    {
        var isItem = reader.CurrentDepth == 2;
        if (!isItem && reader.TokenType != JsonTokenType.PropertyName)
            return true; // a bracket of the list or of its items
        var name = isItem ? null : reader.GetString();
        if (!isItem && !reader.Read())
            return false;
        if (name == "items" && reader.TokenType == JsonTokenType.StartArray)
            return true;
        var start = (int)reader.TokenStartIndex;
        if (!reader.TrySkip())
            return false;
        var value = json.Slice(start, (int)reader.BytesConsumed - start);
        if (isItem)
            _items.Add(decode(value));
        else if (name == "metadata")
            _metadata = Json.Read<V1ListMeta>(value);
        return true;
    }
}
