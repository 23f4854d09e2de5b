using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Handlers;

/// <summary>A decoded body.</summary>
/// <param name="Document">Owned by the caller.</param>
/// <param name="Duplicates">One message for each field that appeared more than once; the last one counts.</param>
public sealed record DecodedBody(JsonNode? Document, IReadOnlyCollection<string> Duplicates);

public enum BodyFormat
{
    Json,
    Yaml,
    Protobuf,
}

/// <summary>Reads request bodies: bounded in size and depth; JSON, YAML or protobuf.</summary>
public static class RequestBody
{
    public const int Limit = 3 * 1024 * 1024;

    // JSON has at least about this many bytes for each value, unless it was made to do harm.
    private const int BytesPerValue = 8;

    /// <summary>A large body is returned when the request has its permit.</summary>
    /// <exception cref="StatusException">RequestEntityTooLarge; TooManyRequests.</exception>
    public static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(ApiRequest request)
    {
        if (request.Http.Request.ContentLength > Limit)
            throw TooLarge();
        var reader = request.Http.Request.BodyReader;
        while (true)
        {
            var read = await MoreAsync(reader, request.Cancel);
            if (read.Buffer.Length > Limit)
            {
                // Given back, so that the server can read on to the request's end.
                reader.AdvanceTo(read.Buffer.End);
                throw TooLarge();
            }
            if (read.IsCompleted)
            {
                var body = read.Buffer.ToArray();
                reader.AdvanceTo(read.Buffer.End);
                if (request.Permit is { } permit)
                    await permit.AcquireAsync(body.Length, request.Cancel);
                return body;
            }
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    /// <summary>Decodes an object or a patch. A short body that expands to a large document waits for its permit too.</summary>
    /// <inheritdoc cref="Decode"/>
    public static async ValueTask<DecodedBody> DecodeAsync(ApiRequest request, ReadOnlyMemory<byte> body, BodyFormat format)
    {
        var count = new ValueCount();
        var decoded = Decode(body, format, count);
        if (request.Permit is { } permit)
            await permit.AcquireAsync(count.Values * BytesPerValue, request.Cancel);
        return decoded;
    }

    /// <exception cref="FormatException">Not JSON, or not protobuf.</exception>
    /// <exception cref="StatusException">Not YAML, or too many values.</exception>
    public static DecodedBody Decode(ReadOnlyMemory<byte> body, BodyFormat format, ValueCount? count = null)
    {
        count ??= new();
        switch (format)
        {
            case BodyFormat.Yaml when TryReadAsJson(body.Span) is { } json:
                CountIfLarge(body.Span, count);
                return new(json, []);
            case BodyFormat.Yaml:
                var yaml = YamlBody.Parse(Utf8(body.Span));
                count.AddTree(yaml.Value);
                return new(yaml.Value, yaml.Duplicates);
            case BodyFormat.Protobuf:
                return new(ProtobufObject.Decode(body.Span, count), []);
        }
        CountIfLarge(body.Span, count);
        try
        {
            JsonText.CheckUnicode(body.Span);
            return new(JsonNode.Parse(body.Span, JsonText.Nodes, JsonText.Sent), []);
        }
        catch (JsonException failure)
        {
            // Bodies with a field twice are rare: only they are read a second time.
            return TryKeepTheLast(body.Span) ?? throw new FormatException(JsonSyntax.FirstError(body.Span) ?? failure.Message, failure);
        }
    }

    /// <summary>Kestrel reports a client that gives up halfway as an I/O error, which would count as a failure of the server.</summary>
    private static async ValueTask<ReadResult> MoreAsync(PipeReader reader, CancellationToken cancel)
    {
        try
        {
            return await reader.ReadAsync(cancel);
        }
        catch (IOException broken)
        {
            throw StatusException.BadRequest(broken.Message);
        }
    }

    /// <summary>Short JSON cannot reach a limit, so most writes are spared a second pass.</summary>
    private static void CountIfLarge(ReadOnlySpan<byte> json, ValueCount count)
    {
        if (json.Length >= LargeObjectLimiter.LargeFrom)
            count.AddJson(json);
    }

    /// <summary>
    /// Most clients send JSON when they apply, and its parser is faster than YAML's. Null if YAML may read the body differently: there,
    /// <c>1.0</c> is an integer, and errors have other words.
    /// </summary>
    private static JsonNode? TryReadAsJson(ReadOnlySpan<byte> body)
    {
        if (!body.StartsWith("{\""u8))
            return null;
        try
        {
            var reader = new Utf8JsonReader(body, JsonText.SentReader);
            while (reader.Read())
                if (reader.TokenType == JsonTokenType.Number && !reader.TryGetInt64(out _))
                    return null;
            return JsonText.Parse(body);
        }
        catch (Exception notJson) when (notJson is JsonException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Null if there is an error other than duplicate fields.</summary>
    private static DecodedBody? TryKeepTheLast(ReadOnlySpan<byte> json)
    {
        try
        {
            var duplicates = DuplicateFields.Find(json);
            if (duplicates.Count == 0)
                return null;
            var reader = new Utf8JsonReader(json, JsonText.SentReader);
            reader.Read();
            var document = ReadNode(ref reader);
            return reader.Read() ? null : new(document, duplicates);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonNode? ReadNode(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                var map = new JsonObject();
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                {
                    var name = reader.GetString()!;
                    reader.Read();
                    map[name] = ReadNode(ref reader);
                }
                return map;
            case JsonTokenType.StartArray:
                var list = new JsonArray();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    list.Add(ReadNode(ref reader));
                return list;
            case JsonTokenType.Null:
                return null;
            default:
                return JsonNode.Parse(ref reader);
        }
    }

    private static string Utf8(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(bytes);
        }
        catch (DecoderFallbackException failure)
        {
            throw new FormatException("error converting YAML to JSON: yaml: invalid UTF-8", failure);
        }
    }

    private static StatusException TooLarge() => StatusException.RequestEntityTooLarge($"Request entity too large: limit is {Limit}");
}
