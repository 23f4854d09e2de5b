using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Groups.Storage;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>A claim that names no storage class gets the default one, if there is one.</summary>
internal sealed class DefaultStorageClass(AdmissionObjects objects) : IMutatingAdmission
{
    private static readonly GroupResource Classes = new("storage.k8s.io", "storageclasses");

    public string Name => "DefaultStorageClass";

    public bool Handles(AdmissionOperation operation) => operation == AdmissionOperation.Create;

    public async ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "persistentvolumeclaims") || attributes.Document is not { } claim)
            return;
        var spec = claim.ObjectAt("spec");
        if (spec["storageClassName"] is not null || claim.Annotations?.ContainsKey(PersistentVolumeClaimStrategy.ClassAnnotation) == true)
            return;
        var chosen = StorageClasses.DefaultOf(await objects.ListAsync(Classes, "", cancel));
        if (chosen is not null)
            spec["storageClassName"] = chosen.Name;
    }
}
