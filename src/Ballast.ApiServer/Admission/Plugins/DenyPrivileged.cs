using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary><c>--allow-privileged=false</c>. Upstream checks this in validation, so the answer is 422.</summary>
internal sealed class DenyPrivileged : IValidatingAdmission
{
    private static readonly string[] ContainerLists = ["containers", "initContainers", "ephemeralContainers"];

    public string Name => "DenyPrivileged";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (PodLocation.PathIn(attributes) is not { } path || attributes.Document is not { } document)
            return default;
        // An object that is older than the flag must still be able to lose its finalizers.
        if (JsonNode.DeepEquals(document.Object(path).Node("spec"), attributes.Old.Object(path).Node("spec")))
            return default;
        var errors = Field.Collect(document, root => Check(path.Aggregate(root, (parent, name) => parent[name])["spec"])).ToArray();
        return errors.Length == 0 ? default : throw StatusException.Invalid(attributes.Definition.GroupKind, document.Name, errors);
    }

    private static void Check(Field spec)
    {
        foreach (var container in ContainerLists.SelectMany(list => spec[list].Items))
        {
            if (container["securityContext"]["privileged"] is { IsTrue: true } privileged)
                privileged.Forbidden("disallowed by cluster policy");
        }
    }
}
