using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// Validates metadata, for every kind alike; rules and words are upstream's (<c>k8s.io/apimachinery/pkg/api/validation</c>).
/// </summary>
internal static class MetadataValidation
{
    private const int AnnotationsLimit = 256 * 1024;
    private static readonly FieldPath Path = FieldPath.Of("metadata");

    public static IEnumerable<FieldError> Validate(JsonObject document, ResourceDefinition definition) =>
        FieldErrors.Collect(Errors(document, null, definition));

    private static IEnumerable<FieldError> Errors(JsonObject document, JsonObject? old, ResourceDefinition definition)
    {
        var metadata = document.Metadata;
        if (metadata.StringAt("generateName") is { Length: > 0 } prefix)
        {
            foreach (var problem in definition.Strategy.ValidateName(prefix, isPrefix: true))
                yield return FieldError.Invalid(Path.Child("generateName"), prefix, problem);
        }
        if (document.Name.Length == 0)
        {
            yield return FieldError.Required(Path.Child("name"), "name or generateName is required");
        }
        else
        {
            foreach (var problem in definition.Strategy.ValidateName(document.Name, isPrefix: false))
                yield return FieldError.Invalid(Path.Child("name"), document.Name, problem);
        }
        if (definition.Namespaced)
        {
            if (document.Namespace.Length == 0)
                yield return FieldError.Required(Path.Child("namespace"), "");
            else
                foreach (var problem in NameRules.DnsLabel(document.Namespace))
                    yield return FieldError.Invalid(Path.Child("namespace"), document.Namespace, problem);
        }
        else if (document.Namespace.Length > 0)
        {
            yield return FieldError.Forbidden(Path.Child("namespace"), "not allowed on this type");
        }
        // A finalizer that is stored already must not block updates.
        var needDomain = FinalizersNeedDomain(definition) ? document.Finalizers.Except(old?.Finalizers ?? []) : [];
        foreach (
            var error in ValidateMaps(document)
                .Concat(ValidateOwners(metadata, Path))
                .Concat(ValidateFinalizers(document, needDomain, Path))
        )
            yield return error;
    }

    private static bool FinalizersNeedDomain(ResourceDefinition definition) =>
        definition is { Versions: [{ CustomSchema: null }, ..] } and not { Group: "", Resource: "events" }
        && definition.Group
            is not (
                "admissionregistration.k8s.io"
                or "apiextensions.k8s.io"
                or "apiregistration.k8s.io"
                or "coordination.k8s.io"
                or "node.k8s.io"
                or "policy"
            );

    /// <summary>An embedded resource needs no name, and may have any that fits into a URL.</summary>
    public static IEnumerable<FieldError> ValidateEmbedded(JsonObject resource, FieldPath at)
    {
        if (resource["metadata"] is not JsonObject metadata)
            yield break;
        foreach (var field in (string[])["generateName", "name"])
        {
            if (metadata.Text(field) is { Length: > 0 } name)
                foreach (var problem in NameRules.PathSegment(name, isPrefix: field != "name"))
                    yield return FieldError.Invalid(at.Child(field), name, problem);
        }
        foreach (var problem in resource.Namespace.Length > 0 ? NameRules.DnsLabel(resource.Namespace) : [])
            yield return FieldError.Invalid(at.Child("namespace"), resource.Namespace, problem);
        if (resource.Generation < 0)
            yield return FieldError.Invalid(at.Child("generation"), resource.Generation, "must be greater than or equal to 0");
        foreach (var error in ValidateMaps(resource, at).Concat(ValidateOwners(metadata, at)).Concat(ValidateFinalizers(resource, [], at)))
            yield return error;
    }

    public static IEnumerable<FieldError> ValidateUpdate(JsonObject document, JsonObject old, ResourceDefinition definition)
    {
        foreach (var error in FieldErrors.Collect(Errors(document, old, definition)))
            yield return error;
        if (document.Uid != old.Uid)
            yield return FieldError.Invalid(Path.Child("uid"), document.Uid, "field is immutable");
        if (!old.IsBeingDeleted)
            yield break;
        var added = document.Finalizers.Except(old.Finalizers).Order(StringComparer.Ordinal).Select(f => $"\"{f}\"").ToArray();
        if (added.Length > 0)
            yield return FieldError.Forbidden(
                Path.Child("finalizers"),
                $"no new finalizers can be added if the object is being deleted, found new finalizers []string{{{string.Join(", ", added)}}}"
            );
    }

    /// <summary>Labels and annotations.</summary>
    public static IEnumerable<FieldError> ValidateMaps(JsonObject document) => ValidateMaps(document, Path);

    private static IEnumerable<FieldError> ValidateMaps(JsonObject document, FieldPath at)
    {
        foreach (var (key, value) in document.Labels ?? [])
        {
            foreach (var problem in NameRules.QualifiedName(key))
                yield return FieldError.Invalid(at.Child("labels"), key, problem);
            var text = value?.ToString() ?? "";
            foreach (var problem in NameRules.LabelValue(text))
                yield return FieldError.Invalid(at.Child("labels"), text, problem);
        }
        var size = 0;
        foreach (var (key, value) in document.Annotations ?? [])
        {
            foreach (var problem in NameRules.QualifiedName(key.ToLowerInvariant()))
                yield return FieldError.Invalid(at.Child("annotations"), key, problem);
            size += Encoding.UTF8.GetByteCount(key) + Encoding.UTF8.GetByteCount(value?.ToString() ?? "");
        }
        if (size > AnnotationsLimit)
            yield return FieldError.TooLong(at.Child("annotations"), AnnotationsLimit);
    }

    private static IEnumerable<FieldError> ValidateOwners(JsonObject metadata, FieldPath at)
    {
        if (metadata["ownerReferences"] is not JsonArray owners)
            yield break;
        var path = at.Child("ownerReferences");
        string? controller = null;
        foreach (var owner in owners.OfType<JsonObject>())
        {
            var version = GroupVersion.Parse(owner.ApiVersion);
            var kind = owner.Kind;
            var name = owner.StringAt("name") ?? "";
            if (version.Version.Length == 0)
                yield return FieldError.Invalid(path.Child("apiVersion"), owner.ApiVersion, "version must not be empty");
            if (kind.Length == 0)
                yield return FieldError.Invalid(path.Child("kind"), kind, "must not be empty");
            if (name.Length == 0)
                yield return FieldError.Invalid(path.Child("name"), name, "must not be empty");
            if ((owner.StringAt("uid") ?? "").Length == 0)
                yield return FieldError.Invalid(path.Child("uid"), "", "must not be empty");
            if (version is { Group: "", Version: "v1" } && kind == "Event")
                yield return FieldError.Invalid(path, owner, "/v1, Kind=Event is disallowed from being an owner");
            if (owner.BoolAt("controller") != true)
                continue;
            if (controller is not null)
                yield return FieldError.Invalid(
                    path,
                    owners,
                    $"Only one reference can have Controller set to true. Found \"true\" in references for {controller} and {name}"
                );
            controller ??= name;
        }
    }

    public static bool LacksDomain(string finalizer) =>
        finalizer is not ("kubernetes" or Deletion.OrphanFinalizer or Deletion.ForegroundFinalizer)
        && !finalizer.Contains('/', StringComparison.Ordinal);

    private static IEnumerable<FieldError> ValidateFinalizers(JsonObject document, IEnumerable<string> needDomain, FieldPath at)
    {
        if (!document.Metadata.ContainsKey("finalizers"))
            yield break;
        var path = at.Child("finalizers");
        var finalizers = document.Finalizers.ToArray();
        foreach (var finalizer in finalizers)
        foreach (var problem in NameRules.QualifiedName(finalizer))
            yield return FieldError.Invalid(path, finalizer, problem);
        if (needDomain.FirstOrDefault(LacksDomain) is { } bare)
            yield return FieldError.Invalid(
                path.Index(Array.IndexOf(finalizers, bare)),
                bare,
                "name is neither a standard finalizer name nor is it fully qualified"
            ) with
            {
                IsRestorable = true,
            };
        if (finalizers.Contains(Deletion.OrphanFinalizer) && finalizers.Contains(Deletion.ForegroundFinalizer))
            yield return FieldError.Invalid(
                path,
                new JsonArray([.. finalizers.Select(f => (JsonNode)f)]),
                $"finalizers {Deletion.OrphanFinalizer} and {Deletion.ForegroundFinalizer} cannot be both set"
            );
    }
}
