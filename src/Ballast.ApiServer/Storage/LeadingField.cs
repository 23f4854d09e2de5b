using System.Text;
using System.Text.Json;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Storage;

/// <summary>
/// A field that is stored at the very start of an object's JSON. etcd can compare values only as bytes, but that is enough to check a
/// prefix, and so a transaction can depend on this one field. Readers of JSON do not mind the order, whoever they are.
/// <code>
/// served: {"kind":"Lease","metadata":{…},"spec":{"holderIdentity":"a",…}}
/// stored: {"spec":{"holderIdentity":"a",…},"kind":"Lease","metadata":{…}}
/// </code>
/// </summary>
/// <param name="member">The object's last member.</param>
/// <param name="name">That member's first field, a string.</param>
internal sealed class LeadingField(string member, string name)
{
    private readonly byte[] _start = Encoding.UTF8.GetBytes($"\"{member}\":{{\"{name}\":\"");

    /// <summary>Null for a resource that no other write depends on in this way.</summary>
    public static LeadingField? Of(GroupResource resource) =>
        resource switch
        {
            ("coordination.k8s.io", "leases") => new("spec", "holderIdentity"),
            ("", "namespaces") => new("status", "phase"),
            _ => null,
        };

    /// <param name="json">Compact. It is returned as it is if it lacks the field.</param>
    public ReadOnlyMemory<byte> MoveToFront(ReadOnlyMemory<byte> json)
    {
        var all = json.Span;
        var reader = new Utf8JsonReader(all, JsonText.StoredReader);
        var last = 0;
        for (reader.Read(); reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
            last = (int)reader.TokenStartIndex;
        return last > 1 && all[last..].StartsWith(_start) ? SwapAround(all, comma: last - 1) : json;
    }

    /// <summary>Undoes <see cref="MoveToFront"/>, because an update that changes nothing is recognized by its bytes.</summary>
    /// <exception cref="JsonException">The value is damaged.</exception>
    public ReadOnlySpan<byte> MoveBack(ReadOnlySpan<byte> value) =>
        Leads(value) && EndOf(value, tokens: 3) is var end && value[end..] is [(byte)',', ..]
            ? SwapAround(WriteMark.Trim(value), end)
            : value;

    /// <summary>The value's bytes up to the end of the field. Null if it is encrypted, protobuf, or from another kind of writer.</summary>
    /// <exception cref="JsonException">The value is damaged.</exception>
    public byte[]? PrefixOf(ReadOnlySpan<byte> value) => Leads(value) ? value[..EndOf(value, tokens: 5)].ToArray() : null;

    private bool Leads(ReadOnlySpan<byte> value) => value is [(byte)'{', .. var members] && members.StartsWith(_start);

    /// <summary>Where the JSON value ends that begins with the last of so many tokens.</summary>
    private static int EndOf(ReadOnlySpan<byte> json, int tokens)
    {
        var reader = new Utf8JsonReader(json, JsonText.StoredReader);
        while (tokens-- > 0)
            reader.Read();
        reader.Skip();
        return (int)reader.BytesConsumed;
    }

    private static byte[] SwapAround(ReadOnlySpan<byte> json, int comma) =>
        json[comma..] is [(byte)',', .. var rest, (byte)'}']
            ? [(byte)'{', .. rest, (byte)',', .. json[1..comma], (byte)'}']
            : throw new JsonException("not a whole JSON object");
}
