using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>Checks the objects inside an object: each needs an apiVersion and a kind, and valid metadata.</summary>
internal static class EmbeddedResources
{
    /// <summary>What is wrong in <paramref name="old"/> already does not block an update.</summary>
    public static IEnumerable<FieldError> Validate(JsonObject document, JsonObject? old, Schema schema)
    {
        var errors = Errors(document, schema);
        return old is null || errors.Count == 0
            ? errors
            : errors.ExceptBy(Errors(old, schema).Select(e => e.ToString()), e => e.ToString());
    }

    private static FieldErrors Errors(JsonObject document, Schema schema) =>
        FieldErrors.Collect(
            EmbeddedObjects
                .In(document, schema)
                .SelectMany(e =>
                    CheckKind(e.Object, e.Path).Concat(MetadataValidation.ValidateEmbedded(e.Object, e.Path.Child("metadata")))
                )
        );

    private static IEnumerable<FieldError> CheckKind(JsonObject embedded, FieldPath path)
    {
        var version = embedded.ApiVersion;
        var kind = embedded.Kind;
        if (version.Length == 0)
            yield return FieldError.Required(path.Child("apiVersion"), "must not be empty");
        else if (version.Count(c => c == '/') > 1)
            yield return FieldError.Invalid(path.Child("apiVersion"), version, $"unexpected GroupVersion string: {version}");
        if (kind.Length == 0)
            yield return FieldError.Required(path.Child("kind"), "must not be empty");
        else if (NameRules.Dns1035Label(kind.ToLowerInvariant()).FirstOrDefault() is { } problem)
            yield return FieldError.Invalid(path.Child("kind"), kind, $"may have mixed case, but should otherwise match: {problem}");
    }
}
