using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Authorization.Node;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Revocations;
using Ballast.ComponentBase.Tracing;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Server;

/// <summary>The steps of the <see cref="HandlerChain"/> that decide who asks, and whether they may.</summary>
internal sealed class AccessControl(IAuthenticator authenticator, Impersonation impersonation, IAuthorizer authorizer)
{
    /// <summary>Whether a client without credentials is kept from sending many requests on one HTTP/2 connection.</summary>
    public bool LimitsUnauthenticated { get; init; }

    /// <summary>Null if client certificates cannot be revoked.</summary>
    public CertificateLedger? Certificates { get; init; }

    /// <summary>A server that has just started must know which certificates are revoked before it serves any object.</summary>
    public Task AwaitRevocationsAsync(ApiRequest request)
    {
        if (Certificates is null || !request.Info.IsResourceRequest || Certificates.Synced.IsCompleted)
            return Task.CompletedTask;
        return Certificates.Synced.WaitAsync(request.Cancel);
    }

    /// <summary>Null if authentication fails.</summary>
    public async ValueTask<UserInfo?> AuthenticateAsync(ApiRequest request)
    {
        UserInfo? user;
        try
        {
            user = await authenticator.AuthenticateAsync(request.Http, request.Cancel);
        }
        catch (StatusException refused) when (refused.Code == StatusCodes.Status401Unauthorized)
        {
            user = null;
        }

        if (LimitsUnauthenticated && (user is null || ReferenceEquals(user, UserInfo.Anonymous)))
            ClientConnections.LimitUnauthenticated(request.Http);
        return user;
    }

    /// <summary>Ends a long-running request, such as a watch, when the user's certificate is revoked.</summary>
    public IDisposable? AbortWhenRevoked(ApiRequest request)
    {
        var certificate = request.User.Certificate ?? request.User.NodeCertificate;
        if (!request.Info.IsLongRunning || certificate is not { } used)
            return null;
        if (ClientCertificateAuthenticator.OutlivesRevocation(used, request.Http.Request))
            return null;
        return Certificates?.Revocations.AbortWhenRevoked(used, request.Http);
    }

    public async ValueTask ImpersonateAsync(ApiRequest request)
    {
        request.User = await impersonation.ResolveAsync(request.Http, request.User, request.Cancel, () =>
            AttributesOf(request, request.Info.Verb)
        );
        request.NodeName = NodeIdentity.Of(request.User) is (true, var node) ? node : null;
    }

    /// <summary>Also lets the handlers ask for more: an apply that creates the object needs the verb <c>create</c>, for example.</summary>
    /// <exception cref="StatusException">403.</exception>
    public ValueTask AuthorizeAsync(ApiRequest request)
    {
        request.Authorize = verb => AuthorizeAsync(request, AttributesOf(request, verb)).AsTask();
        request.AuthorizePost = path => AuthorizeAsync(request, new AuthorizationAttributes(request.User, "post") { Path = path }).AsTask();
        return AuthorizeAsync(request, AttributesOf(request, request.Info.Verb));
    }

    private static AuthorizationAttributes AttributesOf(ApiRequest request, string verb)
    {
        var info = request.Info;
        return info.IsResourceRequest
            ? new AuthorizationAttributes(request.User, verb)
            {
                IsResourceRequest = true,
                Group = info.Group,
                Version = info.Version,
                Resource = info.Resource,
                Subresource = info.Subresource,
                Namespace = info.Namespace,
                Name = info.Name,
                Path = info.Path,
                FieldSelector = info.FieldSelector,
                LabelSelector = info.LabelSelector,
            }
            : new AuthorizationAttributes(request.User, verb) { Path = info.Path };
    }

    private async ValueTask AuthorizeAsync(ApiRequest request, AuthorizationAttributes attributes)
    {
        using var span = Tracer.StartChild("authorization");
        var (decision, reason) = await authorizer.AuthorizeAsync(attributes, request.Cancel);
        var hasFailed = decision is AuthorizationDecision.Failed or AuthorizationDecision.FailedClosed;
        request.AuditAnnotations?.AddAuthorization(hasFailed ? null : decision == AuthorizationDecision.Allow, reason);
        if (hasFailed)
            throw StatusException.Internal(reason);
        if (decision != AuthorizationDecision.Allow)
            throw attributes.ToForbidden(reason);
    }
}
