using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Ballast.Drills.Linearizability;

/// <summary>Uses one ConfigMap through one API server, and notes what it asks and hears.</summary>
internal sealed class ObjectClient(
    string name,
    string serverName,
    HttpClient http,
    Uri collection,
    string configMap,
    ObjectHistory history,
    Random random
)
{
    private readonly Uri _path = new($"{collection}/{configMap}");
    private SeenObject? _seen;

    public string ConfigMap => configMap;

    /// <summary>One request of any kind. There are only two values: different clients often write the same bytes.</summary>
    public Task<string?> UseAsync(CancellationToken cancel) => AskAsync(Choose(random.Next(20), random.Next(2) == 0 ? "a" : "b"), cancel);

    /// <returns>Why the request was not served; null if it was. Conflicts and missing objects are proper answers.</returns>
    public async Task<string?> AskAsync(ObjectRequest request, CancellationToken cancel)
    {
        var start = history.Now;
        var (answer, failure) = await SendAsync(request, cancel);
        history.Add(configMap, new(name, serverName, request, answer, start, history.Now));
        _seen = answer?.Object ?? _seen;
        return failure;
    }

    private ObjectRequest Choose(int choice, string value) =>
        choice switch
        {
            < 4 => new(ObjectVerb.Create, value, Finalizer: random.Next(2) == 0),
            < 9 when _seen is not null => new(ObjectVerb.Update, value, Version: _seen.Version),
            < 11 => new(ObjectVerb.Patch, value),
            < 13 => new(ObjectVerb.Delete),
            < 14 when _seen is not null => new(ObjectVerb.Delete, Version: random.Next(2) == 0 ? _seen.Version : 0, Uid: _seen.Uid),
            < 16 => new(ObjectVerb.Release),
            _ => new(ObjectVerb.Get),
        };

    private async Task<(Answer? Answer, string? Failure)> SendAsync(ObjectRequest request, CancellationToken cancel)
    {
        try
        {
            using var message = MessageOf(request);
            using var response = await http.SendAsync(message, cancel);
            var code = (int)response.StatusCode;
            var text = await response.Content.ReadAsStringAsync(cancel);
            var body = text.StartsWith('{') ? JsonNode.Parse(text)!.AsObject() : [];
            if (code is 200 or 201 or 404 or 409)
                return (new(code, Seen(body), body["details"]?["uid"]?.GetValue<string>() ?? ""), null);

            // 429 and 503 promise that nothing was written. After any other error, nobody knows.
            return (code is 429 or 503 ? new(code) : null, $"{code} {body["message"]}");
        }
        catch (HttpRequestException unsent) when (unsent.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return (new(503), unsent.Message);
        }
        catch (Exception lost) when (lost is HttpRequestException or IOException or OperationCanceledException)
        {
            return (null, lost is OperationCanceledException ? "no answer in time" : lost.GetBaseException().Message);
        }
    }

    private HttpRequestMessage MessageOf(ObjectRequest request)
    {
        var (method, body) = request.Verb switch
        {
            ObjectVerb.Create => (HttpMethod.Post, Body(request.Value, request.Finalizer)),
            ObjectVerb.Get => (HttpMethod.Get, null),
            ObjectVerb.Update => (HttpMethod.Put, Body(request.Value, _seen!.Finalizer, request.Version)),
            ObjectVerb.Patch => (HttpMethod.Patch, $$$"""{"data":{"value":"{{{request.Value}}}"}}"""),
            ObjectVerb.Release => (HttpMethod.Patch, """{"metadata":{"finalizers":null}}"""),
            _ => (HttpMethod.Delete, Preconditions(request)),
        };
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        return new(method, method == HttpMethod.Post ? collection : _path)
        {
            Version = HttpVersion.Version20,
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, type),
        };
    }

    private string Body(string value, bool finalizer, long version = 0)
    {
        var metadata = new JsonObject { ["name"] = configMap };
        if (finalizer)
            metadata["finalizers"] = new JsonArray("example.com/held");
        if (version > 0)
            metadata["resourceVersion"] = version.ToString(CultureInfo.InvariantCulture);
        return new JsonObject
        {
            ["metadata"] = metadata,
            ["data"] = new JsonObject { ["value"] = value },
        }.ToJsonString();
    }

    private static string Preconditions(ObjectRequest request)
    {
        var conditions = new JsonObject();
        if (request.Version > 0)
            conditions["resourceVersion"] = request.Version.ToString(CultureInfo.InvariantCulture);
        if (request.Uid.Length > 0)
            conditions["uid"] = request.Uid;
        return new JsonObject { ["preconditions"] = conditions }.ToJsonString();
    }

    private static SeenObject? Seen(JsonObject body) =>
        body["metadata"] is JsonObject metadata && metadata["uid"] is { } uid
            ? new(
                long.Parse(metadata["resourceVersion"]!.GetValue<string>(), CultureInfo.InvariantCulture),
                uid.GetValue<string>(),
                body["data"]!["value"]!.GetValue<string>(),
                Finalizer: metadata["finalizers"] is JsonArray { Count: > 0 },
                Deleting: metadata["deletionTimestamp"] is not null
            )
            : null;
}
