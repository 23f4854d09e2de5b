using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>The <c>autoscaling/v1</c> Scale of a custom resource, at the paths that its CRD names.</summary>
internal sealed class CustomScale(string[] selector) : WorkloadScale(parent => selector.Length > 0 ? parent.Text(selector) : "")
{
    private string[] Selector { get; } = selector;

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

    /// <summary>An autoscaler would take the missing number for 0, and switch itself off.</summary>
    public override string? MissingField(JsonObject parent) => parent.Node(SpecReplicas) is null ? $"{PathOf(SpecReplicas)}" : null;

    /// <summary>The values at these paths must be valid for a Scale, unless they were stored so.</summary>
    public IEnumerable<FieldError> Validate(JsonObject document, JsonObject? old) =>
        Errors(document).Except(old is null ? [] : Errors(old)).Select(error => error with { IsRestorable = true });

    private IEnumerable<FieldError> Errors(JsonObject document) =>
        Replicas(document, SpecReplicas)
            .Concat(Replicas(document, StatusReplicas))
            .Concat(
                Selector is not [] && document.Node(Selector)?.GetValueKind() is not (null or JsonValueKind.String)
                    ? [FieldError.Invalid(PathOf(Selector), "should be a string")]
                    : []
            );

    private static FieldPath PathOf(string[] fields) => FieldPath.Of("." + string.Join('.', fields));

    private static IEnumerable<FieldError> Replicas(JsonObject document, string[] path)
    {
        if (document.Node(path) is null)
            yield break;
        var field = PathOf(path);
        if (document.Long(path) is not { } replicas)
            yield return FieldError.Invalid(field, "should be an integer");
        else if (replicas < 0)
            yield return FieldError.Invalid(field, replicas, "should be a non-negative integer");
        else if (replicas > int.MaxValue)
            yield return FieldError.Invalid(field, replicas, $"should be less than or equal to {int.MaxValue}");
    }
}
