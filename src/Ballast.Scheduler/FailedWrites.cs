using System.Net;
using k8s.Autorest;

namespace Ballast.Scheduler;

internal static class FailedWrites
{
    /// <summary>True unless the API has refused the write. A conflict counts: it may be with the same write, sent twice.</summary>
    public static bool MayBeApplied(Exception error) =>
        error is not HttpOperationException { Response.StatusCode: < HttpStatusCode.InternalServerError and not HttpStatusCode.Conflict };
}
