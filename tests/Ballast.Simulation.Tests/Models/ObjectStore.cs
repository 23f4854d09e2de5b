using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Simulation.Tests.Worlds;
using Ballast.Testing.Api;

namespace Ballast.Simulation.Tests.Models;

/// <summary>A request as it travels. Unlike an <see cref="HttpRequestMessage"/>, it outlives its sender.</summary>
/// <param name="Fence">The holder that it names.</param>
internal sealed record Request(HttpMethod Method, Uri Url, string UserAgent, string? Fence, string? Body, string? ContentType);

/// <summary>The cluster's objects, as all API servers see them, and the fence. It checks that no deposed leader's write commits.</summary>
internal sealed class ObjectStore
{
    public const string LeaderLease = "kube-controller-manager";

    /// <summary>A leader's clients have this before its identity as their user agent.</summary>
    public const string LeaderAgent = "leader/";

    private readonly World _world;
    private readonly InMemoryApiServer _objects = new(new Microsoft.Extensions.Time.Testing.FakeTimeProvider())
    {
        Delays = Testing.Delays.None,
    };
    private readonly HttpMessageInvoker _invoker;
    private readonly HashSet<string> _deposed = [];

    public ObjectStore(World world)
    {
        (_world, _invoker, Direct) = (world, new(_objects), _objects.CreateClient());
        _objects.Written += OnWritten;
        world.Every(300, _objects.Compact);
    }

    /// <summary>For the simulation itself: it answers at once, whatever fails.</summary>
    public ApiClient Direct { get; }

    /// <summary>Who has the leaders' Lease; empty if nobody has.</summary>
    public string Holder { get; private set; } = "";

    /// <summary>The identity and the time of the last write that a leader's work has made.</summary>
    public (string Identity, double At) LastLeaderWrite { get; private set; } = ("", double.MinValue);

    /// <summary>The identities whose work has begun.</summary>
    public HashSet<string> HaveWorked { get; } = [];

    /// <summary>The sabotage: it confirms the fence, and does not check it.</summary>
    public bool IgnoresFence { get; init; }

    /// <summary>An object as it is after a write, and whether that has deleted it. Handlers must not write.</summary>
    public event Action<JsonObject, bool>? Written;

    public HttpResponseMessage Serve(Request request)
    {
        if (request.Fence is { } holder && holder != Holder && !IgnoresFence)
            return Failure(HttpStatusCode.PreconditionFailed, ApiErrors.LeaseLost, $"{holder} does not hold the lease");
        using var message = new HttpRequestMessage(request.Method, request.Url);
        if (request.Body is not null)
            message.Content = new StringContent(request.Body, Encoding.UTF8, request.ContentType);
        var response = _invoker.SendAsync(message, CancellationToken.None).Result;
        if (request.Fence is not null)
            response.Headers.Add(WriteFence.LeaseHeader, "fenced");
        if (
            request.Method != HttpMethod.Get
            && response.IsSuccessStatusCode
            && request.UserAgent.StartsWith(LeaderAgent, StringComparison.Ordinal)
        )
            LeaderWrote(request.UserAgent[LeaderAgent.Length..]);
        return response;
    }

    public static HttpResponseMessage Failure(HttpStatusCode code, string reason, string message)
    {
        var status = new JsonObject
        {
            ["kind"] = "Status",
            ["code"] = (int)code,
            ["reason"] = reason,
            ["message"] = message,
        };
        return new(code) { Content = new StringContent(status.ToJsonString(), Encoding.UTF8, "application/json") };
    }

    private void LeaderWrote(string identity)
    {
        if (identity != Holder || _deposed.Contains(identity))
            _world.Fail($"a write of the deposed leader {identity} has committed");
        LastLeaderWrite = (identity, _world.Now);
    }

    private void OnWritten(JsonObject item, bool isDeleted)
    {
        if (item is { Kind: "Lease", Name: LeaderLease } && $"{item["spec"]!["holderIdentity"]}" is var holder && holder != Holder)
        {
            _world.Moved($"the lease goes from \"{Holder}\" to \"{holder}\"");
            // One that never heard that it had won has sent nothing, and may win again.
            if (HaveWorked.Contains(Holder))
                _deposed.Add(Holder);
            Holder = holder;
        }
        Written?.Invoke(item, isDeleted);
    }
}
