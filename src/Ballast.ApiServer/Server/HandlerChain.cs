using System.Diagnostics;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Audit;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>
/// The pipeline for every request. The order matters: see the reasons in <see cref="HandleAsync"/>. Whatever fails, the client gets a
/// Status and the server keeps running.
/// </summary>
internal sealed class HandlerChain(
    AccessControl access,
    RequestLimits limits,
    RequestRouter router,
    ServerLifecycle lifecycle,
    TimeProvider time,
    ILogger<HandlerChain> log
)
{
    public GoAwayChance? GoAway { get; init; }

    public StalenessGuard? Staleness { get; init; }

    public Auditor? Auditor { get; init; }

    public RequestTracing? Tracing { get; init; }

    public async Task HandleAsync(HttpContext http)
    {
        var started = time.GetTimestamp();
        var request = new ApiRequest(http);
        // Before anything can fail, so that a failure in the log can be matched with the client's record.
        http.Response.Headers["Audit-Id"] = http.Request.Headers.TryGetValue("Audit-Id", out var known) ? known : RandomBytes.Uuid();
        GoAway?.Roll(http);
        if (lifecycle.IsShuttingDown)
            ClientConnections.AnnounceClose(http);
        CancellationTokenSource? deadline = null;
        AuditedRequest? audit = null;
        Activity? span = null;
        try
        {
            // Parse the request first: every later stage depends on it.
            request.Info = RequestInfo.Parse(http.Request);
            request.Draining = ClientConnections.Use(http) ?? lifecycle.Draining;

            // Set a deadline before any work is done: only long-running requests may run indefinitely.
            deadline = limits.StartDeadline(request, lifecycle.Abandoned);
            request.Cancel = deadline.Token;
            using var work = CancellationScope.Begin(deadline.Token);

            await access.AwaitRevocationsAsync(request);

            // A server that was away catches up before it decides anything. If it cannot, the refusal comes after the audit has begun.
            var refusal = Staleness is null ? null : await Staleness.CheckAsync(request);

            // Authenticate before the request takes a seat, or its body is read.
            var user = await access.AuthenticateAsync(request);

            // The trace, once it is known whether the client may ask for one.
            span = Tracing?.Begin(request, user, time.GetElapsedTime(started));

            // The audit, before a well-formed request can be refused, and by who really asks.
            audit = Auditor?.For(request, user, started);
            if (user is null)
                throw StatusException.Unauthorized();
            request.User = user;
            if (audit is not null)
                await audit.BeginAsync();
            if (refusal is not null)
                throw refusal;
            using var session = access.AbortWhenRevoked(request);

            // Impersonation: everything after this, including the limits, applies to the impersonated user.
            await access.ImpersonateAsync(request);

            // A place among those in flight, before authorization: deciding costs too, and a flood must not get that far.
            using var ticket = await limits.WaitForSeatAsync(request);
            request.Ticket = ticket;
            using var inFlight = limits.InFlight.Enter(request);

            // Acquired by the first stage that encounters a large object.
            using var permit = limits.InFlight.LargeObjects.CreatePermit(request.Info.Namespace);
            request.Permit = permit;

            // Authorize before routing, so that unauthorized users cannot learn what exists.
            await access.AuthorizeAsync(request);
            await router.ServeAsync(request);
        }
        catch (StatusException failure)
        {
            await RefuseAsync(request, failure);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has gone; nobody is left to answer.
            RequestMetrics.Abort(request);
        }
        catch (OperationCanceledException) when (deadline is { IsCancellationRequested: true })
        {
            RequestMetrics.Abort(request);
            await RefuseAsync(request, StatusException.Timeout("request did not complete within the allotted timeout"));
        }
        catch (StorageException failure)
        {
            // A storage error on another object, such as a namespace that admission read.
            await RefuseAsync(request, failure.ToStatus(new(request.Info.Group, request.Info.Resource), request.Info.Name));
        }
        catch (BadHttpRequestException broken)
        {
            await RefuseAsync(request, StatusException.BadRequest(broken.Message));
        }
        catch (Exception failure)
        {
            audit?.HasPanicked = true;
            log.LogError(failure, "Request failed: {Method} {Path}", http.Request.Method, http.Request.Path);
            await RefuseAsync(request, StatusException.Internal(failure.Message));
        }
        finally
        {
            deadline?.Dispose();
            RequestMetrics.Record(request, time.GetElapsedTime(started));
            RequestTracing.End(span, request);
            await (audit?.EndAsync() ?? Task.CompletedTask);
        }
    }

    private async Task RefuseAsync(ApiRequest request, StatusException failure)
    {
        var response = request.Http.Response;
        if (response.HasStarted)
        {
            // A partial response must not look complete.
            request.Http.Abort();
            return;
        }
        response.Headers.Remove("Content-Encoding");
        request.Cancel = request.Http.RequestAborted;
        try
        {
            await Answer.StatusAsync(request, failure);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            log.LogDebug(gone, "The client disconnected before the response");
        }
    }
}
