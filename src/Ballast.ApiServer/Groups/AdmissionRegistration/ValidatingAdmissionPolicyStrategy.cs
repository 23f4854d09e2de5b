using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.AdmissionRegistration;

internal sealed class ValidatingAdmissionPolicyStrategy : PolicyStrategy
{
    private const int MaxAuditAnnotations = 20;
    private const int MaxValueExpressionBytes = 5 * 1024;

    protected override void CheckAction(Field document, ExpressionCompiler compiler)
    {
        var validations = document["spec"]["validations"];
        var annotations = document["spec"]["auditAnnotations"];
        if (validations.IsEmpty && annotations.IsEmpty)
        {
            validations.Missing("validations or auditAnnotations must contain at least one item");
            annotations.Missing("validations or auditAnnotations must contain at least one item");
            return;
        }
        foreach (var validation in validations.Items)
            CheckValidation(validation, compiler);
        if (annotations.Items.Count() > MaxAuditAnnotations)
            annotations.Invalid($"must not have more than {MaxAuditAnnotations} auditAnnotations");
        foreach (var annotation in annotations.Items)
            CheckAnnotation(annotation, document["metadata"]["name"].Text, compiler);
        annotations.UniqueItems("key");
    }

    private static void CheckValidation(Field validation, ExpressionCompiler compiler)
    {
        CheckExpression(validation["expression"], compiler.Validation);
        var message = validation["message"];
        var expression = validation["messageExpression"];
        if (!expression.IsEmpty && string.IsNullOrWhiteSpace(expression.Text))
            expression.Invalid("must be non-empty if specified");
        AdmissionExpression.Check(expression, compiler.Message);
        if (!message.IsEmpty && string.IsNullOrWhiteSpace(message.Text))
            message.Invalid("must be non-empty if specified");
        else if (message.Text.Trim().Contains('\n', StringComparison.Ordinal))
            message.Invalid("must not contain line breaks");
        validation["reason"].OneOf("Forbidden", "Invalid", "RequestEntityTooLarge");
    }

    /// <summary>It is written under the policy's name.</summary>
    private static void CheckAnnotation(Field annotation, string policy, ExpressionCompiler compiler)
    {
        var key = annotation["key"];
        var value = annotation["valueExpression"];
        (key with { Value = policy.Length > 0 ? $"{policy}/{key.Text}" : key.Text }).QualifiedName();
        if (string.IsNullOrWhiteSpace(value.Text))
            value.Missing("valueExpression is not specified");
        else
            value.MaxLength(MaxValueExpressionBytes);
        AdmissionExpression.Check(value, compiler.AuditValue);
    }
}
