using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>A pod that asks for an extended resource, such as a GPU, tolerates the taint of that name.</summary>
internal sealed class ExtendedResourceToleration : IMutatingAdmission
{
    public string Name => "ExtendedResourceToleration";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "pods") || attributes.Document.Object("spec") is not { } spec)
            return default;
        var extended = PodReferences
            .Containers(spec)
            .SelectMany(container => container.Object("resources", "requests") ?? [])
            .Select(request => request.Key)
            .Where(name => name.Contains('/') && !name.Contains("kubernetes.io/", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
        Toleration.AddTo(attributes.Document!, extended.Select(name => new Toleration(name, "Exists", Effect: "NoSchedule")));
        return default;
    }
}
