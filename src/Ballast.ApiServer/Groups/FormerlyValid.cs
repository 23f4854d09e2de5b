using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Groups.Resource;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Groups;

/// <summary>
/// What earlier versions accepted in a spec. As with a gate that is off, an object that has it stays writable and gets its pods.
/// </summary>
internal static class FormerlyValid
{
    public static IEnumerable<GatedFeature> In(string resource, KubernetesVersion version)
    {
        if (resource == "statefulsets")
            yield return Refuse("metadata.name", name => NameRules.DnsLabel(name.ToString()).Any(), name => name.DnsLabel());
        if (resource == "resourceslices")
            yield return Refuse("spec.devices.*", BindingConditions.AreWrongIn, BindingConditions.Check);
        if (PodSpecOf(resource) is not { } spec)
            yield break;
        yield return Refuse(spec, HasDevicesWithoutHostUsers, PodSpecValidation.ForbidVolumeDevices);
        yield return Refuse($"{spec}.initContainers.*", RestartsOnResize, init =>
            init["resizePolicy"].Invalid("must not be set to 'RestartContainer' for non-sidecar initContainers")
        );
        // Pods were always refused.
        if (resource != "pods" && version.Has(VersionedBehavior.TemplatesNeedImageReference))
            yield return Refuse($"{spec}.volumes.*.image", IsUnnamed, image => image["reference"].Required());
    }

    private static string? PodSpecOf(string resource) =>
        resource switch
        {
            "pods" => "spec",
            "podtemplates" => "template.spec",
            "cronjobs" => "spec.jobTemplate.spec.template.spec",
            "daemonsets" or "deployments" or "jobs" or "replicasets" or "replicationcontrollers" or "statefulsets" => "spec.template.spec",
            _ => null,
        };

    private static bool HasDevicesWithoutHostUsers(JsonNode node) =>
        node is JsonObject spec
        && spec.Bool("hostUsers") == false
        && PodSpecDefaults.Containers(spec).Any(c => c.Count("volumeDevices") > 0);

    private static bool RestartsOnResize(JsonNode node) =>
        node is JsonObject init
        && init.Text("restartPolicy") != "Always"
        && init.Objects("resizePolicy").Any(policy => policy.Text("restartPolicy") == "RestartContainer");

    private static bool IsUnnamed(JsonNode image) => (image as JsonObject).Text("reference").Length == 0;

    private static GatedFeature Refuse(string path, Func<JsonNode, bool> when, Action<Field> refusal) =>
        new(GatedFeature.NoGate, new GatedField(path.Split('.')) { When = when, Refusal = refusal });
}
