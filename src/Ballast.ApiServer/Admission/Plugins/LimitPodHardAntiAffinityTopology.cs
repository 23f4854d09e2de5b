using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>A pod may keep others off its node, but not out of a whole zone.</summary>
internal sealed class LimitPodHardAntiAffinityTopology : IValidatingAdmission
{
    private const string Hostname = "kubernetes.io/hostname";

    public string Name => "LimitPodHardAntiAffinityTopology";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "pods"))
            return default;
        var terms = attributes.Document.Objects("spec", "affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution");
        return terms.Select(term => term.Text("topologyKey")).FirstOrDefault(key => key != Hostname) is { } wider
            ? throw attributes.Forbid(
                $"affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey {wider} but only key {Hostname} is allowed"
            )
            : default;
    }
}
