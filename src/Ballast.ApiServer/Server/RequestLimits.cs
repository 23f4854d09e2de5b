using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.FlowControl;
using Ballast.ApiServer.Handlers;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Tracing;

namespace Ballast.ApiServer.Server;

/// <summary>The steps of the <see cref="HandlerChain"/> that limit how long a request may take, and how many run at once.</summary>
/// <param name="inFlight">The plain limits, and that for large objects.</param>
/// <param name="requestTimeout">The longest a request may take.</param>
internal sealed class RequestLimits(InFlightLimits inFlight, TimeSpan requestTimeout, TimeProvider time)
{
    /// <summary>Null if only the in-flight limits apply.</summary>
    public PriorityAndFairness? FlowControl { get; init; }

    public InFlightLimits InFlight => inFlight;

    /// <param name="abandoned">Fires when a server that shuts down stops waiting for its requests.</param>
    public CancellationTokenSource StartDeadline(ApiRequest request, CancellationToken abandoned)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(request.Http.RequestAborted, abandoned);
        if (request.Info.IsLongRunning)
            return source;
        var timeout = requestTimeout;
        if (request.Http.Request.QueryString.HasValue && request.Http.Request.Query["timeout"].ToString() is { Length: > 0 } asked)
        {
            if (!GoDuration.TryParse(asked, out var own) || own < TimeSpan.Zero)
            {
                source.Dispose();
                throw StatusException.BadRequest($"invalid timeout specified in the request URL: time: invalid duration \"{asked}\"");
            }
            // A timeout longer than the server's is capped, not rejected.
            if (own > TimeSpan.Zero && own < timeout)
                timeout = own;
        }
        source.CancelAfter(timeout);
        if (!request.Info.IsReadOnly)
            RequestDeadline.Set(time.GetUtcNow() + timeout);
        return source;
    }

    /// <summary>Waits until priority and fairness admits the request.</summary>
    public async ValueTask<IFlowTicket?> WaitForSeatAsync(ApiRequest request)
    {
        if (FlowControl is null)
            return null;

        using var span = Tracer.StartChild("priority and fairness");
        var arrived = time.GetTimestamp();
        try
        {
            return await FlowControl.AdmitAsync(request);
        }
        finally
        {
            request.Waits.Add(time.GetElapsedTime(arrived));
        }
    }
}
