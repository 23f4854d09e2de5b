using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Handlers;

/// <summary>The objects of an audited request and of its answer, as JSON, as far as the audit level asks for them.</summary>
public sealed class AuditedBodies(AuditLevel level)
{
    /// <summary>A list of more bytes is left out: it would be held in memory once more for every client that asks for it.</summary>
    public const int MaxList = 16 << 20;

    /// <summary>From the object that was sent. The path of a create has no name.</summary>
    public (string? Name, string? Uid, string? ResourceVersion) Subject { get; private set; }

    public ReadOnlyMemory<byte> Request { get; private set; }

    public ReadOnlyMemory<byte> Response { get; private set; }

    /// <summary>The answer, if it is a Status.</summary>
    public JsonObject? Status { get; private set; }

    public bool WantsResponse => level == AuditLevel.RequestResponse;

    public bool IsTruncated { get; set; }

    /// <summary>Call this before anything changes <paramref name="body"/>.</summary>
    public void Received(JsonNode? body)
    {
        if (body is JsonObject sent)
            Subject = (sent.Name, sent.Uid, sent.ResourceVersion);
        if (level >= AuditLevel.Request && body is not null)
            Request = Documents.Encode(body);
    }

    public void Answered(ReadOnlyMemory<byte> json) => Response = WantsResponse ? json : default;

    public void Answered(JsonNode document)
    {
        Status = document is JsonObject answer && answer.Kind == "Status" ? answer : null;
        if (WantsResponse)
            Response = Documents.Encode(document);
    }
}
