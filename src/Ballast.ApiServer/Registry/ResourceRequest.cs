using Ballast.ApiServer.Authentication;

namespace Ballast.ApiServer.Registry;

/// <summary>The requesting user and the target object.</summary>
/// <param name="User">The authenticated client; for the server's own writes <see cref="UserInfo.ApiServer"/>.</param>
/// <param name="Namespace">Empty for cluster-scoped resources.</param>
/// <param name="Name">Empty for collections and for creations that bring it in the body.</param>
public sealed record ResourceRequest(UserInfo User, string Namespace, string Name)
{
    /// <summary>Do everything but the write.</summary>
    public bool DryRun { get; init; }

    /// <summary>Who <c>managedFields</c> attributes the write to; empty if unknown.</summary>
    public string FieldManager { get; init; } = "";

    /// <summary>Empty for the resource itself.</summary>
    public string Subresource { get; init; } = "";

    /// <summary>Collects sentences for the Warning header.</summary>
    public ICollection<string> Warnings { get; init; } = [];

    /// <summary>The annotations of the request's audit event; null if the request is not audited.</summary>
    public AuditAnnotations? AuditAnnotations { get; init; }

    /// <summary>The API version the client speaks, which <c>managedFields</c> entries carry.</summary>
    public string ApiVersion { get; init; } = "";

    /// <summary>A server-side apply: the document says itself who owns what, and creates the object if there is none.</summary>
    public bool IsApply { get; init; }

    /// <summary>The second attempt for an object that is too large for etcd with its <c>managedFields</c>.</summary>
    internal bool DropsManagedFields { get; init; }

    /// <summary>Null unless it is a creation that brings an object back.</summary>
    public Restoration? Restoration { get; init; }

    /// <summary>Rejects a client that lacks another verb on the object: <c>create</c>, when an update finds none.</summary>
    public Func<string, Task> Authorize { get; init; } = _ => Task.CompletedTask;

    /// <summary>The request's permit for processing large objects; null for the server's own requests.</summary>
    public LargeObjectLimiter.Permit? Permit { get; init; }

    /// <summary>Null for the server's own requests.</summary>
    public ExternalWaits? Waits { get; init; }

    /// <summary>An extra condition on the client's writes; usually null.</summary>
    public LeaseFence? Fence { get; init; }

    /// <summary>The user to name beside the write in etcd; null for none.</summary>
    public string? Author { get; init; }

    /// <summary>Webhooks and policies do not see this write. It follows from one that they saw, as a deletion from an eviction.</summary>
    public bool SkipsDynamicAdmission { get; init; }
}
