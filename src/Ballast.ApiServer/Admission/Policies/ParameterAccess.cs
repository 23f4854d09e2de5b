using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>
/// A policy can show its parameters in a message. So only somebody who may read an object can make it a parameter. Always on.
/// </summary>
internal sealed class ParameterAccess(IResourceCatalog catalog, IAuthorizer authorizer) : IValidatingAdmission
{
    private const string Group = "admissionregistration.k8s.io";

    public string Name => "PolicyParameterAccess";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (attributes.Definition.Group != Group)
            return;
        var spec = attributes.Document.Object("spec");
        if (spec.Object("paramKind") is { } kind && Changes(attributes, "paramKind"))
            await RequireAsync(attributes, kind, null, "all objects of the referenced paramKind", cancel);
        if (spec.Object("paramRef") is { } reference && (Changes(attributes, "paramRef") || Changes(attributes, "policyName")))
        {
            var policies = new GroupResource(
                Group,
                attributes.Definition.Resource.Replace("policybindings", "policies", StringComparison.Ordinal)
            );
            var policy = await new AdmissionObjects(catalog).FindNewestAsync(policies, "", spec.Text("policyName"), cancel);
            await RequireAsync(attributes, policy.Object("spec", "paramKind"), reference, "the object referenced by paramRef", cancel);
        }
    }

    private static bool Changes(AdmissionAttributes attributes, string field) =>
        !JsonNode.DeepEquals(attributes.Document.Node("spec", field), attributes.Old.Node("spec", field));

    /// <summary>A kind that is not known yet could turn out to be any.</summary>
    private async Task RequireAsync(
        AdmissionAttributes attributes,
        JsonObject? kind,
        JsonObject? reference,
        string what,
        CancellationToken cancel
    )
    {
        var definition = catalog.FindKind(GroupVersion.Parse(kind.Text("apiVersion")).WithKind(kind.Text("kind")))?.Store.Definition;
        var read = new AuthorizationAttributes(attributes.Request.User, "get")
        {
            IsResourceRequest = true,
            Group = definition?.Group ?? "*",
            Version = "*",
            Resource = definition?.Resource ?? "*",
            Namespace = reference.Text("namespace"),
            Name = reference.Text("name"),
        };
        if ((await authorizer.AuthorizeAsync(read, cancel)).Decision != AuthorizationDecision.Allow)
            throw attributes.Forbid($"user \"{read.User.Name}\" must have \"get\" permission on {what}");
    }
}
