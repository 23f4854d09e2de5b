using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// A custom resource's schema, which stays encoded until an object needs it: it is many times larger once it is read, and a cluster with
/// hundreds of CRDs has objects of few. Thread-safe.
/// </summary>
/// <param name="json">An <c>openAPIV3Schema</c>.</param>
public sealed class CustomSchema(ReadOnlyMemory<byte> json)
{
    private Schema? _value;

    /// <summary>Always the same instance.</summary>
    public Schema Value => _value ?? LazyInitializer.EnsureInitialized(ref _value, Read);

    internal string Hash => field ??= Convert.ToHexString(SHA256.HashData(json.Span));

    /// <summary>As <see cref="Value"/>, but nothing is kept.</summary>
    internal Schema Read() => SchemaReader.ReadCustomResource(ToDocument());

    /// <summary>As the CRD has it. The caller owns it.</summary>
    internal JsonObject ToDocument() => JsonNode.Parse(json.Span, null, JsonText.Stored) as JsonObject ?? [];
}
