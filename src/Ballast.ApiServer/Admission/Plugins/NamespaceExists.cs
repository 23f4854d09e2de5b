using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Refuses writes in a namespace that does not exist. NamespaceLifecycle does this too, and more.</summary>
internal sealed class NamespaceExists(AdmissionObjects objects) : IValidatingAdmission
{
    public string Name => "NamespaceExists";

    public bool Handles(AdmissionOperation operation) =>
        operation is AdmissionOperation.Create or AdmissionOperation.Update or AdmissionOperation.Delete;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (attributes.Definition.Namespaced)
            await objects.NamespaceAsync(attributes.Request.Namespace, cancel);
    }
}
