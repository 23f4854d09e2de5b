using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources.Conversion;

/// <summary>Checks what a conversion webhook returns. Of an object's metadata it may change only labels and annotations.</summary>
internal static class ConversionResponse
{
    /// <returns>One for each of <paramref name="sent"/>.</returns>
    /// <exception cref="WebhookException">The webhook failed, or returned other objects.</exception>
    public static JsonObject[] Read(JsonObject response, IReadOnlyList<JsonObject> sent, string apiVersion)
    {
        if (response.Text("result", "status") is not "Success" and var status)
            throw new WebhookException(
                response.Text("result", "message") is { Length: > 0 } message
                    ? message
                    : $"response.result.status was '{status}', not 'Success'"
            );
        JsonObject[] returned = [.. response.Objects("convertedObjects")];
        if (returned.Length != sent.Count)
            throw new WebhookException($"returned {returned.Length} objects, expected {sent.Count}");
        foreach (var (index, (original, converted)) in sent.Zip(returned).Index())
        {
            if (FindProblem(original, converted, apiVersion) is { } problem)
                throw new WebhookException($"returned invalid converted object at index {index}: {problem}");
            var metadata = original.Metadata.DeepClone().AsObject();
            metadata.CarryOver("labels", converted.Metadata);
            metadata.CarryOver("annotations", converted.Metadata);
            converted["metadata"] = metadata;
        }
        return returned;
    }

    private static string? FindProblem(JsonObject original, JsonObject converted, string apiVersion)
    {
        if (converted.ApiVersion != apiVersion)
            return $"invalid groupVersion (expected {apiVersion}, received {converted.ApiVersion})";
        return Differs("kind", d => d.Kind)
            ?? Differs("name", d => d.Name)
            ?? Differs("namespace", d => d.Namespace)
            ?? Differs("UID", d => d.Uid)
            ?? TypeErrors.FindFirst(converted.Metadata, SchemaCatalog.ObjectMeta)
            ?? MetadataValidation.ValidateMaps(converted).Select(error => error.ToString()).FirstOrDefault();

        string? Differs(string what, Func<JsonObject, string> read) =>
            read(original) == read(converted) ? null : $"must have the same {what}: {read(original)} != {read(converted)}";
    }
}
