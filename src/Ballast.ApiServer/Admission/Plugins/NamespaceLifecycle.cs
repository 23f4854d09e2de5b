using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Objects can only be created in namespaces that exist and are not terminating. System namespaces cannot be deleted.</summary>
internal sealed class NamespaceLifecycle(AdmissionObjects objects) : IMutatingAdmission
{
    private static readonly GroupResource Namespaces = new("", "namespaces");

    public string Name => "NamespaceLifecycle";

    public bool Handles(AdmissionOperation operation) =>
        operation is AdmissionOperation.Create or AdmissionOperation.Update or AdmissionOperation.Delete;

    public async ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (attributes.Definition.GroupResource == Namespaces)
        {
            if (attributes.Operation == AdmissionOperation.Delete && attributes.Name is "default" or "kube-system" or "kube-public")
                throw attributes.Forbid("this namespace may not be deleted");
            return;
        }
        var name = attributes.Request.Namespace;
        if (
            name.Length == 0
            || attributes.Operation == AdmissionOperation.Delete
            || (attributes.Operation == AdmissionOperation.Update && objects.Version.Has(VersionedBehavior.UpdatesOutliveNamespace))
            || attributes.Definition.Resource == "localsubjectaccessreviews"
        )
            return;
        var found = await objects.NamespaceAsync(name, cancel);
        if (attributes.Operation != AdmissionOperation.Create || !MayBeTerminating(found))
            return;
        // It may be gone meanwhile, and recreated.
        var newest = await objects.FindNewestAsync(Namespaces, "", name, cancel) ?? throw StatusException.NotFound(Namespaces, name);
        if (IsTerminating(newest))
            throw Terminating(attributes, name);
    }

    // Spares every creation the parsing of its namespace.
    private static bool MayBeTerminating(StoredObject ns) => ns.Json.Span.IndexOf("\"Terminating\""u8) >= 0;

    private static bool IsTerminating(JsonObject ns) => (ns["status"] as JsonObject)?.StringAt("phase") == "Terminating";

    private static StatusException Terminating(AdmissionAttributes attributes, string ns)
    {
        var refusal = attributes.Forbid($"unable to create new content in namespace {ns} because it is being terminated");
        refusal.Details!["causes"] = new JsonArray(
            new JsonObject
            {
                ["reason"] = "NamespaceTerminating",
                ["message"] = $"namespace {ns} is being terminated",
                ["field"] = "metadata.namespace",
            }
        );
        return refusal;
    }
}
