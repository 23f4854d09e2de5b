using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Apply;

/// <summary>
/// The annotation in which client-side <c>kubectl apply</c> records its configuration. It allows migrating to server-side apply: fields
/// that still have their last-applied value can be taken over, whoever owns them in managedFields.
/// </summary>
internal static class LastApplied
{
    public const string Annotation = "kubectl.kubernetes.io/last-applied-configuration";

    private const int MaxAnnotationBytes = 256 * 1024;

    private static readonly JsonSerializerOptions Plain = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = JsonText.StoredDepth,
    };

    public static bool IsOn(JsonObject document) => document.Annotations?.StringAt(Annotation) is [_, ..];

    /// <summary>The fields that <paramref name="live"/> has as they were last applied.</summary>
    public static FieldSet UnchangedFields(JsonObject live, Schema schema)
    {
        if (Read(live) is not { } applied)
            return FieldSet.Empty;
        var since = Comparison.Of(applied, live, schema);
        return TypedFields.Of(applied, schema).Difference(since.Changed).Difference(since.Removed);
    }

    /// <summary>Records <paramref name="applied"/> on <paramref name="document"/>, for users who return to client-side apply.</summary>
    public static void Write(JsonObject document, JsonObject applied)
    {
        var remembered = applied.DeepClone().AsObject();
        _ = remembered.Annotations?.Remove(Annotation);
        _ = remembered.MetadataOrNull?.Remove("managedFields");
        var annotations = document.Metadata.ObjectAt("annotations");
        annotations[Annotation] = remembered.ToJsonString(Plain) + "\n";
        // Server-side apply is the way out for an object that has outgrown the annotation.
        if (annotations.Sum(each => each.Key.Length + Encoding.UTF8.GetByteCount($"{each.Value}")) > MaxAnnotationBytes)
            _ = annotations.Remove(Annotation);
    }

    private static JsonObject? Read(JsonObject live)
    {
        try
        {
            return live.Annotations?.StringAt(Annotation) is { } text ? JsonText.Parse(Encoding.UTF8.GetBytes(text)) as JsonObject : null;
        }
        catch (FormatException)
        {
            return null; // anyone may write annotations, so ignore a non-object value
        }
    }
}
