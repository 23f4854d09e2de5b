using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>The <c>autoscaling/v1</c> Scale of a custom resource, at the paths that its CRD names.</summary>
internal sealed class CustomScale(string[] selector) : WorkloadScale(parent => selector.Length > 0 ? parent.Text(selector) : "")
{
    /// <param name="paths"><c>subresources.scale</c> of a CRD's version.</param>
    public static CustomScale From(JsonObject paths)
    {
        return new(Fields("labelSelectorPath"))
        {
            SpecReplicas = Fields("specReplicasPath"),
            StatusReplicas = Fields("statusReplicasPath"),
        };

        string[] Fields(string path) => paths.Text(path).Split('.', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>The values at these paths must be valid for a Scale.</summary>
    public IEnumerable<FieldError> Validate(JsonObject document) =>
        Replicas(document, SpecReplicas).Concat(Replicas(document, StatusReplicas));

    private static IEnumerable<FieldError> Replicas(JsonObject document, string[] path)
    {
        if (document.Long(path) is not { } replicas)
            yield break;
        var field = FieldPath.Of("." + string.Join('.', path));
        if (replicas < 0)
            yield return FieldError.Invalid(field, replicas, "should be a non-negative integer");
        else if (replicas > int.MaxValue)
            yield return FieldError.Invalid(field, replicas, $"should be less than or equal to {int.MaxValue}");
    }
}
