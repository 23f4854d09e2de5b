using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Registry;

/// <summary>JSON as this server writes it: compact, with no more escapes than JSON needs.</summary>
public static class Documents
{
    public static JsonWriterOptions WriterOptions => JsonText.StoredWriter;

    public static byte[] Encode(JsonNode document) => JsonEncoding.Encode(document);
}
