using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Storage.Caching;

namespace Ballast.ApiServer.Server;

/// <summary>The step of the <see cref="HandlerChain"/> that keeps a server which has lost etcd from deciding by old data.</summary>
internal sealed class StalenessGuard(ResourceHandlers resources, Isolation isolation, Freshness freshness)
{
    /// <summary>Waits for the server to catch up, if it has to. An isolated server also asks the client to connect elsewhere.</summary>
    /// <returns>The answer to a request that it must not serve; null if it may.</returns>
    public async ValueTask<StatusException?> CheckAsync(ApiRequest request)
    {
        if (request.Info.IsResourceRequest && isolation.IsIsolated)
        {
            ClientConnections.SendAway(request.Http);

            // After 429 client-go repeats a watch. After 503 it would list again.
            if (request.Info.Verb == "watch" || resources.NeedsEtcd(request))
                return StatusException.TooManyRequests(
                    "this server has lost etcd, and another has it: connect again",
                    retryAfterSeconds: 1
                );
        }

        if (resources.NeedsEtcd(request) && !await freshness.EnsureAsync(request.Cancel))
            return StatusException.ServiceUnavailable("etcd is not available, nothing was written: this server is out of date");
        return null;
    }
}
