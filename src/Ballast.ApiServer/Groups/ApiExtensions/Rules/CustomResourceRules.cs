using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;

namespace Ballast.ApiServer.Groups.ApiExtensions.Rules;

/// <summary>
/// The rules of a version of a custom resource. They are compiled when an object is first written: most servers know many kinds that they
/// never write.
/// </summary>
internal sealed class CustomResourceRules
{
    private static readonly FieldError NotChecked = FieldError.Invalid(
        FieldPath.Of("<nil>"),
        null,
        "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation"
    );

    private readonly Lazy<RuleTree?> _rules;

    // A request may end before it has compiled them. The next one begins again.
    private CustomResourceRules(Schema schema) => _rules = new(() => RuleTree.Of(schema), LazyThreadSafetyMode.PublicationOnly);

    /// <summary>Null if the schema has no rules.</summary>
    public static CustomResourceRules? Of(Schema schema) => RuleTree.HasRules(schema) ? new(schema) : null;

    /// <param name="found">
    /// The schema validation errors. Rules rely on types and limits, so none are evaluated if those are violated.
    /// </param>
    /// <param name="old">The old object; null on create.</param>
    /// <returns>All errors.</returns>
    public IEnumerable<FieldError> Validate(IEnumerable<FieldError> found, JsonObject document, JsonObject? old)
    {
        FieldError[] errors = [.. found];
        return errors.Concat(errors.Any(IsAboutShape) ? [NotChecked] : RuleRun.Validate(_rules.Value!, document, old, FieldPath.Root));
    }

    private static bool IsAboutShape(FieldError error) =>
        error.Type
            is FieldErrorType.NotSupported
                or FieldErrorType.Required
                or FieldErrorType.TooLong
                or FieldErrorType.TooMany
                or FieldErrorType.TypeInvalid;
}
