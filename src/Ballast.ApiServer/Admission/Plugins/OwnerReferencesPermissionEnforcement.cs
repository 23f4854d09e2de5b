using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>
/// Owner references make the garbage collector delete an object, or hold up the deletion of its owner. Whoever sets them needs the
/// permission to do that directly.
/// </summary>
internal sealed class OwnerReferencesPermissionEnforcement(AdmissionObjects objects, IAuthorizer authorizer) : IValidatingAdmission
{
    public string Name => "OwnerReferencesPermissionEnforcement";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (Owners(attributes.Document).SequenceEqual(Owners(attributes.Old), EqualityComparer<JsonObject>.Create(JsonNode.DeepEquals)))
            return;
        if (attributes.Old is not null && !await MayAsync("delete", attributes.Definition, attributes.Request.Subresource, attributes.Name))
            throw attributes.Forbid("cannot set an ownerRef on a resource you can't delete");

        foreach (var owner in Blocked(attributes.Document).ExceptBy(Blocked(attributes.Old).Select(o => o.Text("uid")), o => o.Text("uid")))
        {
            var apiVersion = owner.Text("apiVersion");
            var kind = owner.Text("kind");
            var resource = objects.ResourceOf(new(GroupVersion.Parse(apiVersion).Group, kind));
            if (!await MayAsync("update", resource, "finalizers", owner.Text("name")))
                throw attributes.Forbid(
                    resource is null
                        ? $"cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion {apiVersion} Kind {kind}"
                        : "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on"
                );
        }

        // A kind that is not served takes the permission for every resource.
        async Task<bool> MayAsync(string verb, ResourceDefinition? on, string subresource, string name)
        {
            var question = new AuthorizationAttributes(attributes.Request.User, verb)
            {
                IsResourceRequest = true,
                Group = on?.Group ?? "*",
                Resource = on?.Resource ?? "*",
                Subresource = subresource,
                Namespace = on?.Namespaced == true ? attributes.Request.Namespace : "",
                Name = name,
            };
            return (await authorizer.AuthorizeAsync(question, cancel)).Decision == AuthorizationDecision.Allow;
        }
    }

    private static IEnumerable<JsonObject> Owners(JsonObject? document) => document.Objects("metadata", "ownerReferences");

    private static IEnumerable<JsonObject> Blocked(JsonObject? document) =>
        Owners(document).Where(owner => owner.Bool("blockOwnerDeletion") == true);
}
