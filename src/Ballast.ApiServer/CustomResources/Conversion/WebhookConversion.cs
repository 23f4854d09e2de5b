using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Prometheus;

namespace Ballast.ApiServer.CustomResources.Conversion;

/// <summary>The strategy <c>Webhook</c>. All documents of one call go into one ConversionReview.</summary>
internal sealed class WebhookConversion(
    JsonObject crd,
    IReadOnlyDictionary<string, CustomSchema> schemas,
    BackendConnections connections,
    TimeProvider time
) : IVersionConversion
{
    private static readonly Counter Requests = Metrics.CreateCounter(
        "apiserver_conversion_webhook_request_total",
        "Calls of conversion webhooks.",
        ["result", "failure_type"]
    );
    private static readonly Histogram Duration = Metrics.CreateHistogram(
        "apiserver_conversion_webhook_duration_seconds",
        "Latency of conversion webhooks in seconds.",
        ["result", "failure_type"]
    );

    private readonly WebhookClient _client = new(
        crd.Object("spec", "conversion", "webhook", "clientConfig") ?? [],
        WebhookClient.MaxTimeout,
        connections,
        time
    );

    private readonly GroupVersionKind _reviewKind = new(
        "apiextensions.k8s.io",
        crd.Strings("spec", "conversion", "webhook", "conversionReviewVersions").FirstOrDefault(v => v is "v1" or "v1beta1", "v1"),
        "ConversionReview"
    );

    public IReadOnlyCollection<string> Versions { get; } = [.. schemas.Keys];

    public Schema? SchemaOf(string version) => schemas.GetValueOrDefault(version)?.Value;

    public async Task<IReadOnlyList<JsonObject>> ConvertAsync(IReadOnlyList<JsonObject> documents, string version, CancellationToken cancel)
    {
        var apiVersion = $"{crd.Text("spec", "group")}/{version}";
        var others = documents.Where(d => d.ApiVersion != apiVersion).ToList();
        if (others.Count == 0)
            return documents;
        // The webhook may rely on the defaults of the version that it gets.
        foreach (var document in others)
            if (schemas.TryGetValue(GroupVersion.Parse(document.ApiVersion).Version, out var schema))
                new StoredForm(schema, schemas).BringUpToDate(document);

        var converted = new Queue<JsonObject>(await CallAsync(others, apiVersion, cancel));
        foreach (var document in converted)
            _ = UnknownFields.Prune(document, schemas[version].Value);
        return [.. documents.Select(d => d.ApiVersion == apiVersion ? d : converted.Dequeue())];
    }

    private async Task<JsonObject[]> CallAsync(List<JsonObject> documents, string apiVersion, CancellationToken cancel)
    {
        var request = new JsonObject
        {
            ["desiredAPIVersion"] = apiVersion,
            ["objects"] = new JsonArray([.. documents.Select(d => d.DeepClone())]),
        };
        var started = time.GetTimestamp();
        var failureType = "conversion_webhook_call_failure";
        try
        {
            var response = await _client.ReviewAsync(_reviewKind, request, connectWithin: null, cancel);
            failureType = "conversion_webhook_malformed_response_failure";
            var converted = ConversionResponse.Read(response, documents, apiVersion);
            failureType = "";
            return converted;
        }
        catch (WebhookException failure)
        {
            throw new StorageException(
                StorageError.NotConverted,
                $"conversion webhook for {documents[0].ApiVersion}, Kind={documents[0].Kind} failed: {failure.Message}"
            );
        }
        finally
        {
            string[] labels = [failureType.Length == 0 ? "success" : "failure", failureType];
            Requests.WithLabels(labels).Inc();
            Duration.WithLabels(labels).Observe(time.GetElapsedTime(started).TotalSeconds);
        }
    }
}
