using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Flags;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ballast.ApiServer.Audit;

/// <summary>A request that the policy wants audited. It makes an <c>audit.k8s.io/v1</c> Event of it at each stage.</summary>
internal sealed class AuditedRequest
{
    private const int MaxUserAgent = 1024;

    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(500);

    private readonly ApiRequest _request;
    private readonly string _id;
    private readonly UserInfo? _user;
    private readonly AuditRule _rule;
    private readonly IReadOnlyList<AuditBackend> _backends;
    private readonly TimeProvider _time;
    private readonly DateTimeOffset _received;
    private readonly AuditAnnotations _annotations;
    private readonly AuditedBodies _bodies;

    // The user is who authenticated, before any impersonation, and null if authentication failed.
    public AuditedRequest(
        ApiRequest request,
        UserInfo? user,
        AuditRule rule,
        IReadOnlyList<AuditBackend> backends,
        long started,
        TimeProvider time
    )
    {
        _request = request;
        _user = user;
        _rule = rule;
        _backends = backends;
        _time = time;
        // Read now, because the answer of a proxied pod can overwrite the header.
        _id = request.Http.Response.Headers["Audit-Id"].ToString();
        _received = time.GetUtcNow() - time.GetElapsedTime(started);
        var level = Enum.Parse<AuditLevel>(rule.Level);
        _annotations = request.AuditAnnotations = new(level);
        _bodies = request.AuditedBodies = new(request.Info.IsResourceRequest ? level : AuditLevel.Metadata);
    }

    /// <summary>The request ended in an unexpected exception.</summary>
    public bool HasPanicked { get; set; }

    /// <exception cref="StatusException">A backend in <c>blocking-strict</c> mode has failed.</exception>
    public async Task BeginAsync()
    {
        if (!await RecordAsync(AuditStage.RequestReceived))
        {
            AuditMetrics.Rejected.Inc();
            throw StatusException.Internal("failed to store audit event");
        }
        if (_request.Info.IsLongRunning)
            _request.Http.Response.OnStarting(() => RecordAsync(AuditStage.ResponseStarted));
    }

    /// <summary>As upstream, a failed authentication has a single event, of the stage ResponseStarted.</summary>
    public Task EndAsync()
    {
        AuditMetrics.Levels.WithLabels(_rule.Level).Inc();
        if (!_request.Info.IsLongRunning && _time.GetUtcNow() - _received is var latency && latency > Slow)
            _annotations.Add("apiserver.latency.k8s.io/total", GoDuration.Format(latency));
        return RecordAsync(
            HasPanicked ? AuditStage.Panic
            : _user is null ? AuditStage.ResponseStarted
            : AuditStage.ResponseComplete
        );
    }

    private async Task<bool> RecordAsync(AuditStage stage)
    {
        if (_rule.OmitStages.Contains(stage.ToString()))
            return true;
        AuditMetrics.Events.Inc();
        var whole = Documents.Encode(Event(stage, truncated: false));
        var mayGoOn = true;
        foreach (var backend in _backends)
        {
            var json = whole.Length <= backend.Options.MaxEventBytes ? whole : Documents.Encode(Event(stage, truncated: true));
            mayGoOn &= await backend.ProcessAsync(json) || backend.Options.Mode != AuditMode.BlockingStrict;
        }
        return mayGoOn;
    }

    private JsonObject Event(AuditStage stage, bool truncated)
    {
        var http = _request.Http;
        var agent = http.Request.Headers.UserAgent.ToString();
        var annotations = new JsonObject(
            _annotations.All.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value))
        );
        if (truncated || _bodies.IsTruncated)
            annotations["audit.k8s.io/truncated"] = "true";
        var written = new JsonObject
        {
            ["kind"] = "Event",
            ["apiVersion"] = "audit.k8s.io/v1",
            ["level"] = _rule.Level,
            ["auditID"] = _id,
            ["stage"] = stage.ToString(),
            ["requestURI"] = http.Features.Get<IHttpRequestFeature>()?.RawTarget,
            ["verb"] = _request.Info.Verb,
            ["user"] = _user is null ? null : UserDocument.Of(_user),
            ["impersonatedUser"] = _user is null || ReferenceEquals(_user, _request.User) ? null : UserDocument.Of(_request.User),
            ["authenticationMetadata"] =
                _user is not null && _request.User.ImpersonationConstraint is { } verb
                    ? new JsonObject { ["impersonationConstraint"] = verb }
                    : null,
            ["sourceIPs"] = new JsonArray([.. SourceAddresses(http)]),
            ["userAgent"] = agent.Length > MaxUserAgent ? agent[..MaxUserAgent] + "...TRUNCATED" : agent,
            ["objectRef"] = _request.Info.IsResourceRequest ? ObjectReference(_request.Info) : null,
            ["responseStatus"] = stage == AuditStage.RequestReceived ? null : ResponseStatus(),
            ["requestObject"] = truncated ? null : Body(_bodies.Request),
            ["responseObject"] = truncated ? null : Body(_bodies.Response),
            ["requestReceivedTimestamp"] = KubernetesTime.FormatMicro(_received),
            ["stageTimestamp"] = KubernetesTime.FormatMicro(stage == AuditStage.RequestReceived ? _received : _time.GetUtcNow()),
            ["annotations"] = annotations,
        }.WithoutEmpty();
        written["user"] ??= new JsonObject();
        return written;
    }

    private JsonObject ObjectReference(RequestInfo info) =>
        new JsonObject
        {
            ["resource"] = info.Resource,
            ["namespace"] = info.Namespace,
            ["name"] = info.Name.Length > 0 ? info.Name : _bodies.Subject.Name,
            ["uid"] = _bodies.Subject.Uid,
            ["apiGroup"] = info.Group,
            ["apiVersion"] = info.Version,
            ["resourceVersion"] = _bodies.Subject.ResourceVersion,
            ["subresource"] = info.Subresource,
        }.WithoutEmpty();

    private JsonObject ResponseStatus()
    {
        var status = _bodies.Status?.DeepClone().AsObject() ?? new JsonObject { ["metadata"] = new JsonObject() };
        status.Remove("kind");
        status.Remove("apiVersion");
        status.TryAdd("code", _request.Http.Response.StatusCode);
        return status;
    }

    private JsonNode? Body(ReadOnlyMemory<byte> json)
    {
        var body = json.IsEmpty ? null : JsonNode.Parse(json.Span, null, JsonText.Stored);
        if (_rule.OmitManagedFields == true && body is JsonObject document)
        {
            foreach (var each in document.Objects("items").Append(document))
                each.MetadataOrNull?.Remove("managedFields");
        }
        return body;
    }

    /// <summary>What the headers claim, and last the connection's own address, which is the only one that a client cannot forge.</summary>
    private static IEnumerable<string> SourceAddresses(HttpContext http)
    {
        var peer = http.Connection.RemoteIpAddress;
        peer = peer is { IsIPv4MappedToIPv6: true } ? peer.MapToIPv4() : peer;
        return $"{http.Request.Headers["X-Forwarded-For"]},{http.Request.Headers["X-Real-Ip"]}"
            .Split(',', StringSplitOptions.TrimEntries)
            .Select(text => IPAddress.TryParse(text, out var address) ? address : null)
            .Except([peer])
            .Append(peer)
            .OfType<IPAddress>()
            .Select(address => address.ToString());
    }
}
