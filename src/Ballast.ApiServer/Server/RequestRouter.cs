using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Server;

/// <summary>The last step of the <see cref="HandlerChain"/>: hands a request to whoever serves it.</summary>
internal sealed class RequestRouter(PathRoutes paths, ResourceHandlers resources)
{
    /// <summary>Why this server does not know every resource yet; null once it does.</summary>
    public Func<string?> Incomplete { get; init; } = () => null;

    /// <summary>Finds the extension API server that a request is for; null if it is for this server.</summary>
    public Func<RequestInfo, Func<ApiRequest, Task>?> Extensions { get; init; } = _ => null;

    public RequestInterceptor? Interceptor { get; init; }

    public async Task ServeAsync(ApiRequest request)
    {
        // Not every resource may be known yet. Controllers would trust a 404 and start cleaning up.
        request.IsServed = resources.Serves(request.Info);
        if (!request.IsServed && Incomplete() is { } why && request.Info.Path.StartsWith("/apis", StringComparison.Ordinal))
            throw StatusException.ServiceUnavailable(why, retryAfterSeconds: 1);

        using var tracked = request.Info.IsLongRunning ? RequestMetrics.TrackLongRunning(request) : null;
        if (Interceptor is null)
            await RouteAsync(request);
        else
            await Interceptor(request, RouteAsync);
    }

    private async Task RouteAsync(ApiRequest request)
    {
        if (Extensions(request.Info) is { } forward)
        {
            await forward(request);
            return;
        }

        var isFound = request.Info.IsResourceRequest ? await resources.TryServeAsync(request) : await paths.TryServeAsync(request);
        if (!isFound)
            await Answer.TextAsync(request, StatusCodes.Status404NotFound, "404 page not found\n");
    }
}
