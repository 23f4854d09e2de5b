using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Adds a finalizer that keeps volumes and claims while they are in use. A controller removes it afterwards.</summary>
internal sealed class StorageObjectInUseProtection : IMutatingAdmission
{
    public string Name => "StorageObjectInUseProtection";

    public bool Handles(AdmissionOperation operation) => operation == AdmissionOperation.Create;

    public ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        var finalizer =
            attributes.Is("", "persistentvolumeclaims") ? "kubernetes.io/pvc-protection"
            : attributes.Is("", "persistentvolumes") ? "kubernetes.io/pv-protection"
            : attributes.Is("storage.k8s.io", "volumeattributesclasses") ? "kubernetes.io/vac-protection"
            : null;
        if (finalizer is null || attributes.Document is not { } document || document.Finalizers.Contains(finalizer))
            return default;
        if (document.Metadata["finalizers"] is not JsonArray finalizers)
            document.Metadata["finalizers"] = finalizers = [];
        finalizers.Add((JsonNode)finalizer);
        return default;
    }
}
