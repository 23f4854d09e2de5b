using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Tests.Server;

/// <summary>The handler chain of a server that has no resource and allows everything.</summary>
internal sealed class BareChain : IAuthenticator, IAuthorizer, IResourceCatalog
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>Nobody knows who asks.</summary>
    public bool IsUnauthenticated { get; init; }

    /// <summary>Why the server does not know every resource yet.</summary>
    public string? Incomplete { get; init; }

    /// <summary>What is served beside resources.</summary>
    public IReadOnlyList<PathRoute> Routes { get; init; } = [];

    public IReadOnlyList<ResourceDefinition> Definitions => [];

    /// <param name="path">With its query.</param>
    public static DefaultHttpContext Get(string path)
    {
        var parts = path.Split('?', 2);
        var http = new DefaultHttpContext { Response = { Body = new MemoryStream() } };
        (http.Request.Method, http.Request.Path, http.Request.QueryString) = ("GET", parts[0], new(parts.Length > 1 ? $"?{parts[1]}" : ""));
        return http;
    }

    public async Task<HttpResponse> AnswerAsync(DefaultHttpContext http)
    {
        using var lifecycle = new ServerLifecycle();
        var resources = new ResourceHandlers(this, new AdmissionChain([]), Timeout, TimeProvider.System);
        var chain = new HandlerChain(
            new AccessControl(this, new Impersonation(this), this),
            new RequestLimits(new InFlightLimits(1, 1), Timeout, TimeProvider.System),
            new RequestRouter(new PathRoutes(Routes, () => []), resources) { Incomplete = () => Incomplete },
            lifecycle,
            TimeProvider.System,
            NullLogger<HandlerChain>.Instance
        );
        await chain.HandleAsync(http);
        await http.Response.CompleteAsync(); // as Kestrel does
        return http.Response;
    }

    public ValueTask<UserInfo?> AuthenticateAsync(HttpContext context, CancellationToken cancel) =>
        new(IsUnauthenticated ? null : UserInfo.Anonymous);

    public ValueTask<(AuthorizationDecision Decision, string Reason)> AuthorizeAsync(
        AuthorizationAttributes attributes,
        CancellationToken cancel
    ) => new((AuthorizationDecision.Allow, ""));

    public IResourceStore? Find(GroupResource resource) => null;

    public IResourceStore? Find(GroupVersionResource resource) => null;
}
