using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Handlers;

/// <summary>The headers by which a leader says under which Lease it writes. Upstream's servers ignore them.</summary>
internal static class LeaseHeaders
{
    /// <summary><c>NAMESPACE/NAME</c>.</summary>
    public const string Lease = "Ballast-Lease";

    /// <summary>The identity that the client has in the Lease's <c>spec.holderIdentity</c>.</summary>
    public const string Holder = "Ballast-Lease-Holder";

    private static readonly GroupResource Leases = new("coordination.k8s.io", "leases");

    /// <summary>Reads the fence, and confirms it in the answer. Null where the client names no Lease.</summary>
    /// <exception cref="StatusException">The headers do not name a Lease and its holder.</exception>
    public static LeaseFence? Read(HttpRequest request, IResourceCatalog catalog)
    {
        var lease = request.Headers[Lease].ToString();
        var holder = request.Headers[Holder].ToString();
        if (lease.Length == 0 && holder.Length == 0)
            return null;
        if (lease.Split('/') is not [{ Length: > 0 } ns, { Length: > 0 } name] || holder.Length == 0)
            throw StatusException.BadRequest($"the header {Lease} must be NAMESPACE/NAME of a Lease, and {Holder} its holder's identity");
        request.HttpContext.Response.Headers[Lease] = "fenced";
        var leases = catalog.Find(Leases)?.Objects;
        if (leases is null)
            throw StatusException.ServiceUnavailable("leases are not served");
        return new LeaseFence(leases, ns, name, holder);
    }
}
