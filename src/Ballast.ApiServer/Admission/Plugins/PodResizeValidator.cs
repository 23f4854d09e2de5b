using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Refuses a resize that the pod's node could never carry out.</summary>
internal sealed class PodResizeValidator(AdmissionObjects objects) : IValidatingAdmission
{
    private static readonly (string Name, Func<Quantity, long> Shown)[] Resizable = [("cpu", q => q.MilliValue), ("memory", q => q.Value)];

    public string Name => "PodResizeValidator";

    public bool Handles(AdmissionOperation operation) => operation == AdmissionOperation.Update;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "pods", "resize") || attributes.Document.Object("spec") is not { } spec)
            return;
        if (spec.Text("nodeName") is not { Length: > 0 } name || JsonNode.DeepEquals(spec, attributes.Old.Node("spec")))
            return;
        var node = await objects.FindAsync(new("", "nodes"), "", name, cancel) ?? throw attributes.Forbid($"node \"{name}\" not found");
        if (node.Labels?.StringAt("kubernetes.io/os") is not (null or "linux") and var os)
            throw Refusal(attributes, "UnsupportedPlatform", $"pod resize is only supported on linux nodes, node \"{name}\" is \"{os}\"");

        var requests = PodAmounts.Of(spec, "requests");
        var allocatable = ResourceAmounts.Read(node.Object("status", "allocatable"));
        var overhead = ResourceAmounts.Read(spec.Object("overhead"));
        var missing = string.Join(
            "; ",
            from resource in Resizable
            let wanted = resource.Shown(requests.GetValueOrDefault(resource.Name) + overhead.GetValueOrDefault(resource.Name))
            let most = resource.Shown(allocatable.GetValueOrDefault(resource.Name))
            where wanted > most
            select $"{resource.Name}, requested: {wanted}, allocatable: {most}"
        );
        if (missing.Length > 0)
            throw Refusal(attributes, "NodeCapacity", $"node didn't have enough allocatable resources: {missing}");
    }

    private static StatusException Refusal(AdmissionAttributes write, string cause, string message)
    {
        var refusal = write.Forbid(message);
        refusal.Details!["causes"] = new JsonArray(new JsonObject { ["reason"] = cause });
        return refusal;
    }
}
