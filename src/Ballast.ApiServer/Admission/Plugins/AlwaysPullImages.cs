using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Makes every pod pull its images, so that none runs a private image just because another tenant left it on the node.</summary>
internal sealed class AlwaysPullImages : IMutatingAdmission, IValidatingAdmission
{
    private static readonly string[] ContainerLists = ["initContainers", "containers", "ephemeralContainers"];

    public string Name => "AlwaysPullImages";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (HasNewImage(attributes))
            Field.Collect(attributes.Document!, pod => Pullers(pod, attributes).ForEach(p => p.Owner.Object![p.Policy] = "Always"));
        return default;
    }

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!HasNewImage(attributes))
            return default;
        var errors = Field.Collect(attributes.Document!, pod =>
            Pullers(pod, attributes).ForEach(p => p.Owner[p.Policy].RequiredOneOf("Always"))
        );
        return errors.Count == 0 ? default : throw attributes.Forbid(string.Join(", ", errors));
    }

    private static bool HasNewImage(AdmissionAttributes write) =>
        (write.Is("", "pods") || write.Is("", "pods", "ephemeralcontainers"))
        && PodReferences.Images(write.Document).Except(PodReferences.Images(write.Old)).Any();

    /// <summary>The containers and volumes that the write may change, each with the name of its pull policy.</summary>
    private static List<(Field Owner, string Policy)> Pullers(Field pod, AdmissionAttributes write)
    {
        var spec = pod["spec"];
        var known = write.Old.Objects("spec", "ephemeralContainers").Select(c => c.Text("name")).ToHashSet();
        var all =
            write.Request.Subresource.Length > 0
                ? spec["ephemeralContainers"].Items.Where(c => !known.Contains(c["name"].Text)).Select(c => (Owner: c, "imagePullPolicy"))
                : ContainerLists
                    .SelectMany(list => spec[list].Items)
                    .Select(c => (Owner: c, "imagePullPolicy"))
                    .Concat(spec["volumes"].Items.Select(v => (Owner: v["image"], "pullPolicy")));
        return [.. all.Where(p => p.Owner.Object is not null)];
    }
}
