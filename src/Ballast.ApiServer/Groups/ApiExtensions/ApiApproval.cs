using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.ApiExtensions;

/// <summary>A CRD in a group of the Kubernetes project must say where its API was approved (KEP-2337).</summary>
internal static class ApiApproval
{
    private const string Annotation = "api-approved.kubernetes.io";
    private const string Required = $"protected groups must have approval annotation \"{Annotation}\"";
    private const string See = "see https://github.com/kubernetes/enhancements/pull/1111";

    public static void Check(Field crd)
    {
        var annotation = crd["metadata"]["annotations"][Annotation].At(FieldPath.Of("metadata").Child("annotations").Key(Annotation));
        var verdict = Judge(crd.Object!);
        if (verdict is ("MissingAnnotation", var missing))
            annotation.Missing(missing);
        else if (verdict is ("InvalidAnnotation", var invalid))
            annotation.Invalid(invalid);
    }

    public static void SetCondition(JsonObject crd, DateTimeOffset now)
    {
        if (Judge(crd) is var (reason, message))
            CustomResourceConditions.Set(
                crd,
                "KubernetesAPIApprovalPolicyConformant",
                reason == "ApprovedAnnotation" ? "True" : "False",
                reason,
                message,
                now
            );
    }

    /// <summary>Null if the group is not protected.</summary>
    private static (string Reason, string Message)? Judge(JsonObject crd) =>
        crd.Text("metadata", "annotations", Annotation) switch
        {
            _ when crd.Text("spec", "group").Split('.') is not [.., "k8s" or "kubernetes", "io"] => null,
            "" => ("MissingAnnotation", $"{Required}, {See}"),
            var why when why.StartsWith("unapproved", StringComparison.Ordinal) => ("UnapprovedAnnotation", $"not approved: \"{why}\""),
            var url when Uri.TryCreate(url, UriKind.Absolute, out var parsed) && parsed.Host.Length > 0 => (
                "ApprovedAnnotation",
                $"approved in {url}"
            ),
            _ => ("InvalidAnnotation", $"{Required} with either a URL or a reason starting with \"unapproved\", {See}"),
        };
}
