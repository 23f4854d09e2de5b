using System.Text.RegularExpressions;

namespace Ballast.ApiServer.Registry.Validation;

internal static partial class StandardConditions
{
    /// <summary>A list of <c>meta.k8s.io/v1</c> Conditions.</summary>
    public static void Conditions(this Field conditions)
    {
        conditions.UniqueItems("type");
        foreach (var condition in conditions.Items)
        {
            if (condition["type"].Required())
                condition["type"].QualifiedName();
            condition["status"].RequiredOneOf("False", "True", "Unknown");
            condition["observedGeneration"].NonNegative();
            var reason = condition["reason"];
            if (reason.Required() && !ReasonPattern().IsMatch(reason.Text))
                reason.Invalid(
                    "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric "
                        + "characters or '_,:', and must end with an alphanumeric character or '_'"
                );
            reason.MaxLength(1024);
            condition["message"].MaxLength(32 * 1024);
            condition["lastTransitionTime"].Required();
        }
    }

    [GeneratedRegex(@"\A[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?\z")]
    private static partial Regex ReasonPattern();
}
