using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Refuses a resize that needs a feature which the pod's node does not declare (KEP-5328).</summary>
internal sealed class NodeDeclaredFeatureValidator(AdmissionObjects objects) : IValidatingAdmission
{
    public string Name => "NodeDeclaredFeatureValidator";

    public bool Handles(AdmissionOperation operation) => operation == AdmissionOperation.Update;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "pods", "resize") || attributes.Document.Text("spec", "nodeName") is not { Length: > 0 } name)
            return;
        var needed = FeaturesFor(attributes.Old.Object("spec"), attributes.Document.Object("spec")).ToList();
        if (needed.Count == 0)
            return;
        var node = await objects.FindAsync(new("", "nodes"), "", name, cancel) ?? throw attributes.Forbid($"node \"{name}\" not found");
        if (string.Join(", ", needed.Except(node.Strings("status", "declaredFeatures"))) is { Length: > 0 } missing)
            throw attributes.Forbid($"pod update requires features {missing} which are not available on node \"{name}\"");
    }

    private static IEnumerable<string> FeaturesFor(JsonObject? old, JsonObject? spec)
    {
        if (IsResized(old, spec))
            yield return "InPlacePodLevelResourcesVerticalScaling";
        var inits = old.Objects("initContainers").Zip(spec.Objects("initContainers"));
        if (inits.Any(c => c.First.Text("restartPolicy") != "Always" && IsResized(c.First, c.Second)))
            yield return "InPlacePodVerticalScalingInitContainers";
    }

    private static bool IsResized(JsonObject? old, JsonObject? now) => !JsonNode.DeepEquals(old.Node("resources"), now.Node("resources"));
}
