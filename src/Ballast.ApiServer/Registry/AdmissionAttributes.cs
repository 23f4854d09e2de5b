using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Registry;

public enum AdmissionOperation
{
    Create,
    Update,
    Delete,
    Connect,
}

/// <summary>A write on its way to storage: upstream's <c>admission.Attributes</c>.</summary>
/// <param name="Operation">What it does.</param>
/// <param name="Request">The user and target; carries the subresource and collects warnings.</param>
/// <param name="Document">
/// The new object, in the storage version; null on deletion. A subresource's own document (Binding, Eviction) if it has one.
/// </param>
/// <param name="Old">The object as stored; null on creation.</param>
public sealed record AdmissionAttributes(
    AdmissionOperation Operation,
    ResourceDefinition Definition,
    ResourceRequest Request,
    JsonObject? Document,
    JsonObject? Old
)
{
    /// <summary>The object's name; empty for one whose name is yet to be generated.</summary>
    public string Name => Request.Name.Length > 0 ? Request.Name : Document?.Name ?? Old?.Name ?? "";

    /// <summary>Null unless it is a deletion.</summary>
    public DeleteOptions? DeleteOptions { get; init; }

    /// <summary>A TokenReview, a SubjectAccessReview or the like: a question, of which nothing is stored.</summary>
    public bool IsReview => Definition.Group is "authentication.k8s.io" or "authorization.k8s.io";

    /// <summary>Null until a mutating webhook or policy matches.</summary>
    internal Reinvocation? Reinvocation { get; set; }

    /// <summary>Set by validating admission if the write uses quota.</summary>
    public IWriteCharge? Charge { get; set; }

    public bool Is(string group, string resource, string subresource = "") =>
        Definition.Resource == resource && Definition.Group == group && Request.Subresource == subresource;

    /// <summary>The refusal, in the form all plugins use.</summary>
    public StatusException Forbid(string why) => StatusException.Forbidden(Definition.GroupResource, Name, why);
}
