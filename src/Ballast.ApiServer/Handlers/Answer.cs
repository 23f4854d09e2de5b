using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Handlers;

/// <summary>Writes answers: headers, Status objects, bodies as JSON, YAML or protobuf, plain, pretty or compressed.</summary>
internal static class Answer
{
    /// <summary>How many bytes of a list are put together before they are handed to the connection.</summary>
    public const int FlushEvery = 64 * 1024;

    /// <summary>Below this, compressing costs more than it saves; upstream's figure.</summary>
    private const int CompressFrom = 128 * 1024;

    private static readonly JsonCodec Indented = new(
        new()
        {
            WriteIndented = true,
            MaxDepth = JsonText.StoredDepth,
            Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        }
    );

    /// <summary>Sends one JSON value, converted to <paramref name="format"/>.</summary>
    public static Task JsonAsync(ApiRequest request, int code, ReadOnlyMemory<byte> json, WireFormat format = WireFormat.Json) =>
        format switch
        {
            WireFormat.Protobuf when ProtobufObject.Encode(json.Span) is { } bytes => BytesAsync(
                request,
                code,
                ProtobufObject.MediaType,
                bytes
            ),
            WireFormat.Yaml => BytesAsync(request, code, MediaTypes.Yaml, Yaml(json.Span)),
            _ => BytesAsync(request, code, MediaTypes.Json, WantsPretty(request.Http.Request) ? Pretty(json.Span) : json),
        };

    /// <summary>Sends a whole body. JSON ends with a line break.</summary>
    public static async Task BytesAsync(ApiRequest request, int code, string contentType, ReadOnlyMemory<byte> body)
    {
        var response = request.Http.Response;
        Begin(request, code, contentType);

        // The work is done; the client may take its time to read.
        request.Permit?.Dispose();
        // Over HTTP/2, Kestrel would send it.
        if (HttpMethods.IsHead(request.Http.Request.Method))
            return;
        if (WantsGzip(request.Http.Request, body.Length))
        {
            await using var compressed = Compress(response);
            await compressed.WriteAsync(body, request.Cancel);
            return;
        }
        var endsLine = contentType == MediaTypes.Json;
        response.ContentLength = body.Length + (endsLine ? 1 : 0);
        await response.StartAsync(request.Cancel);
        response.BodyWriter.Write(body.Span);
        response.BodyWriter.Write(endsLine ? "\n"u8 : []);
        // Kestrel sends what is left when the request ends, with the end of the stream. A flush would make that a second write.
        if (body.Length > FlushEvery)
            await response.BodyWriter.FlushAsync(request.Cancel);
    }

    /// <summary>Sends a body of about <paramref name="size"/> bytes in pieces, as <paramref name="write"/> flushes them.</summary>
    public static async Task StreamAsync(ApiRequest request, string contentType, long size, Func<PipeWriter, Task> write)
    {
        Begin(request, StatusCodes.Status200OK, contentType);
        if (!WantsGzip(request.Http.Request, size))
        {
            await write(request.Http.Response.BodyWriter);
            return;
        }
        await using var compressed = Compress(request.Http.Response);
        var pipe = PipeWriter.Create(compressed, new StreamPipeWriterOptions(leaveOpen: true, minimumBufferSize: FlushEvery));
        await write(pipe);
        await pipe.CompleteAsync();
    }

    public static Task DocumentAsync(ApiRequest request, int code, JsonNode document, WireFormat format = WireFormat.Json)
    {
        request.AuditedBodies?.Answered(document);
        return JsonAsync(request, code, Documents.Encode(document), format);
    }

    public static Task StatusAsync(ApiRequest request, StatusException failure)
    {
        if (failure.RetryAfterSeconds is > 0 and var seconds)
            request.Http.Response.Headers.RetryAfter = seconds.ToString(System.Globalization.CultureInfo.InvariantCulture);
        return DocumentAsync(request, failure.Code, failure.ToDocument(), MediaTypes.FormatOfErrors(request.Http.Request));
    }

    /// <summary>Plain text, as the answers outside the API are.</summary>
    public static async Task TextAsync(ApiRequest request, int code, string text)
    {
        Begin(request, code, "text/plain; charset=utf-8");
        request.Http.Response.Headers.XContentTypeOptions = "nosniff";
        await request.Http.Response.WriteAsync(text, request.Cancel);
    }

    /// <summary>A text of some other type, as it is.</summary>
    public static async Task RawAsync(ApiRequest request, string contentType, string text)
    {
        Begin(request, StatusCodes.Status200OK, contentType);
        request.Http.Response.Headers.CacheControl = "public, max-age=3600";
        await request.Http.Response.WriteAsync(text, request.Cancel);
    }

    /// <summary>Status line and headers; the body is the caller's.</summary>
    public static void Begin(ApiRequest request, int code, string contentType)
    {
        var response = request.Http.Response;
        response.StatusCode = code;
        response.ContentType = contentType;
        response.Headers.CacheControl = "no-cache, private";
        if (request.Warnings.Count > 0)
            response.Headers["Warning"] = Limited(request.Warnings.Distinct()).Select(Quote).ToArray();
    }

    public static bool WantsGzip(HttpRequest request, long length) =>
        length >= CompressFrom && HttpMethods.IsGet(request.Method) && AcceptsGzip(request);

    public static bool AcceptsGzip(HttpRequest request) =>
        request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.Ordinal);

    /// <summary>A compressed body; the caller disposes it when all is written.</summary>
    public static GZipStream Compress(HttpResponse response)
    {
        AnnounceGzip(response);
        return new(response.Body, CompressionLevel.Fastest);
    }

    /// <summary>A compressed body that may stay open for long.</summary>
    public static PipeWriter CompressEachFlush(HttpResponse response)
    {
        AnnounceGzip(response);
        return new CompressingWriter(response.BodyWriter);
    }

    private static void AnnounceGzip(HttpResponse response)
    {
        response.Headers.ContentEncoding = "gzip";
        response.Headers.Vary = "Accept-Encoding";
    }

    /// <summary>Indented JSON is requested by the parameter, or implied by an interactive user agent.</summary>
    public static bool WantsPretty(HttpRequest request)
    {
        if (request.QueryString.HasValue && request.Query.Flag("pretty") is { } pretty)
            return pretty;
        var agent = request.Headers.UserAgent.ToString();
        return agent.StartsWith("curl/", StringComparison.Ordinal)
            || agent.StartsWith("Wget/", StringComparison.Ordinal)
            || agent.StartsWith("Mozilla/", StringComparison.Ordinal);
    }

    private static byte[] Yaml(ReadOnlySpan<byte> json) =>
        Encoding.UTF8.GetBytes(YamlWriter.Write(JsonNode.Parse(json, null, JsonText.Stored)!));

    private static byte[] Pretty(ReadOnlySpan<byte> json) => Indented.SerializeToUtf8Bytes(JsonNode.Parse(json, null, JsonText.Stored));

    /// <summary>A client fails a request whose headers are too long, although it was carried out. .NET's takes 64 KiB.</summary>
    private static IEnumerable<string> Limited(IEnumerable<string> warnings)
    {
        const int MostCharacters = 16 << 10;
        const int HeaderOverhead = 40;
        var total = 0;
        foreach (var warning in warnings)
        {
            total += warning.Length + HeaderOverhead;
            if (total > MostCharacters)
            {
                yield return "further warnings are left out";
                yield break;
            }
            yield return warning;
        }
    }

    /// <summary>RFC 7234's warning: code, no agent, and the quoted sentence without what a header cannot hold.</summary>
    private static string Quote(string warning)
    {
        var text = new StringBuilder(warning.Length + 10).Append("299 - \"");
        foreach (var c in warning)
        {
            if (c is '"' or '\\')
                text.Append('\\');
            text.Append(char.IsControl(c) ? ' ' : c);
        }
        return text.Append('"').ToString();
    }
}
