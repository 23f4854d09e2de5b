using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Microsoft.AspNetCore.Http;

namespace Ballast.TestClusters.Injection;

/// <summary>Does to the test's requests what its faults say. It outlives restarts of the API server.</summary>
/// <remarks>It is a hook behind authorization, because a proxy in front would hide the client's certificate.</remarks>
internal sealed class FaultInjector
{
    private static readonly string[] OwnAgents = ["kube-controller-manager", "kube-scheduler", "kubelet", Hosting.AdminClient.UserAgent];

    private readonly ConcurrentQueue<Fault> _faults = [];
    private readonly ConcurrentDictionary<ApiRequest, TaskCompletionSource<WatchEnd>> _watches = [];
    private long _oldestVersion;

    private enum WatchEnd
    {
        Broken,
        Closed,
    }

    public static IReadOnlyList<int> Statuses { get; } = [409, 410, 429, 500, 503, 504];

    public Fault Add(Fault fault)
    {
        _faults.Enqueue(fault);
        return fault;
    }

    public int BreakWatches(RequestFilter filter) =>
        _watches.Count(watch => filter.Matches(watch.Key) && watch.Value.TrySetResult(WatchEnd.Broken));

    /// <summary>Ends all watches, and lets none resume from before <paramref name="revision"/>.</summary>
    public void ExpireWatches(long revision)
    {
        Interlocked.Exchange(ref _oldestVersion, revision);
        foreach (var end in _watches.Values)
            end.TrySetResult(WatchEnd.Closed);
    }

    public async Task InterceptAsync(ApiRequest request, Func<ApiRequest, Task> serve)
    {
        if (!request.Info.IsResourceRequest || OwnAgents.Contains(request.Http.Request.Headers.UserAgent.ToString().Split('/')[0]))
            await serve(request);
        else if (_faults.FirstOrDefault(fault => fault.TryTake(request)) is { } fault)
            await (fault.Status is { } status ? RefuseAsync(fault, status, request) : LoseAnswerAsync(fault, request, serve));
        else
            await (request.Info.Verb == "watch" ? WatchAsync(request, serve) : serve(request));
    }

    private static Task RefuseAsync(Fault fault, HttpStatusCode status, ApiRequest request)
    {
        fault.Record();
        var resource = new GroupResource(request.Info.Group, request.Info.Resource);
        var name = request.Info.Name;
        var refusal = status switch
        {
            HttpStatusCode.Conflict when request.Info.Verb == "create" => StatusException.AlreadyExists(resource, name),
            HttpStatusCode.Conflict => StatusException.Modified(resource, name),
            HttpStatusCode.Gone => StatusException.Expired("too old resource version"),
            HttpStatusCode.TooManyRequests => StatusException.TooManyRequests("Too many requests, please try again later.", 1),
            HttpStatusCode.ServiceUnavailable => StatusException.ServiceUnavailable("the server is currently unable to handle the request"),
            HttpStatusCode.GatewayTimeout => StatusException.Timeout("request did not complete within the allotted timeout"),
            _ => StatusException.Internal("a fault of the test cluster"),
        };
        return status == HttpStatusCode.Gone && request.Info.Verb == "watch" ? SendErrorEventAsync(request, refusal) : throw refusal;
    }

    private static async Task LoseAnswerAsync(Fault fault, ApiRequest request, Func<ApiRequest, Task> serve)
    {
        var body = request.Http.Response.Body;
        request.Http.Response.Body = Stream.Null;
        try
        {
            await serve(request);
        }
        catch
        {
            // Nothing was written, so the client hears why, and the fault waits for the next write.
            request.Http.Response.Body = body;
            fault.GiveBack();
            throw;
        }
        fault.Record();
        request.Http.Abort();
    }

    private async Task WatchAsync(ApiRequest request, Func<ApiRequest, Task> serve)
    {
        var end = _watches[request] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var close = CancellationTokenSource.CreateLinkedTokenSource(request.Draining);
        request.Draining = close.Token;
        try
        {
            var served = Expired(request) is { } expired ? SendErrorEventAsync(request, expired) : serve(request);
            if (await Task.WhenAny(served, end.Task) == end.Task)
            {
                if (await end.Task == WatchEnd.Broken)
                    request.Http.Abort();
                await close.CancelAsync();
            }
            await served;
        }
        finally
        {
            _watches.TryRemove(request, out _);
        }
    }

    private StatusException? Expired(ApiRequest request)
    {
        var query = request.Http.Request.Query;
        var oldest = Interlocked.Read(ref _oldestVersion);
        // With initial events, the version only says how new they must be.
        return
            query["sendInitialEvents"] != "true"
            && long.TryParse(query["resourceVersion"], CultureInfo.InvariantCulture, out var version)
            && version > 0
            && version < oldest
            ? StatusException.Expired($"too old resource version: {version} ({oldest})")
            : null;
    }

    /// <summary>A watch is not answered with 410: it begins, and its one event says so.</summary>
    private static Task SendErrorEventAsync(ApiRequest request, StatusException error)
    {
        request.Http.Response.ContentType = "application/json";
        return request.Http.Response.WriteAsync($$"""{"type":"ERROR","object":{{error.ToDocument().ToJsonString()}}}""" + "\n");
    }
}
