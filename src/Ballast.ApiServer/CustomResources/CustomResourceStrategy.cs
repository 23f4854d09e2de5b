using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>The strategy of a custom resource at one version: all it knows comes from the schema.</summary>
/// <param name="validation">What objects must conform to.</param>
/// <param name="hasStatus">Is <c>status</c> kept apart from the rest?</param>
/// <param name="scale">Null if the version has no scale.</param>
internal sealed class CustomResourceStrategy(StoredForm form, CustomValidation validation, bool hasStatus, CustomScale? scale)
    : IResourceStrategy
{
    public bool AllowUnconditionalUpdate => false;

    public bool HasGeneration => true;

    public bool IsNewGeneration(JsonObject document, JsonObject old) =>
        document
            .Select(f => f.Key)
            .Union(old.Select(f => f.Key))
            .Where(field => field is not ("metadata" or "apiVersion" or "kind") && !(hasStatus && field == "status"))
            .Any(field => !JsonEquality.Equal(document[field], old[field]));

    public void BringUpToDate(JsonObject stored) => form.BringUpToDate(stored);

    public void Default(JsonObject document) => form.Default(document);

    public void PrepareForCreate(JsonObject document)
    {
        if (hasStatus)
            document.Remove("status");
    }

    public IEnumerable<FieldError> Validate(JsonObject document) =>
        validation.AsServed(document, null, () => Validate(SchemaValidator.Validate(document, validation.Schema), document, null));

    public void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        if (hasStatus)
            document.CarryOver("status", old);
    }

    public IEnumerable<FieldError> ValidateUpdate(JsonObject document, JsonObject old) =>
        validation.AsServed(document, old, () => Validate(SchemaValidator.ValidateUpdate(document, old, validation.Schema), document, old));

    public IEnumerable<string> Warnings(JsonObject document, JsonObject? old) =>
        from name in document.Finalizers.Except(old?.Finalizers ?? []).Where(MetadataValidation.LacksDomain).Take(FieldProblems.MaxCount)
        let path = name.Contains('.', StringComparison.Ordinal) ? " including a path (/)" : ""
        select $"metadata.finalizers: \"{name}\": prefer a domain-qualified finalizer name{path} to avoid accidental conflicts with "
            + "other finalizer writers";

    private IEnumerable<FieldError> Validate(IEnumerable<FieldError> found, JsonObject document, JsonObject? old)
    {
        var errors = found
            .Concat(EmbeddedResources.Validate(document, old, validation.Schema))
            .Concat(scale?.Validate(document, old) ?? []);
        return validation.Rules?.Validate(errors, document, old) ?? errors;
    }
}
