using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.Waiting;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Limits how fast this server takes events: in all, per namespace, per user, or per source and object.</summary>
internal sealed class EventRateLimit(EventRateLimit.Settings settings, TimeProvider time) : IValidatingAdmission
{
    private static readonly string[][] SourceAndObject =
    [
        ["source", "component"],
        ["source", "host"],
        ["involvedObject", "kind"],
        ["involvedObject", "namespace"],
        ["involvedObject", "name"],
        ["involvedObject", "uid"],
        ["involvedObject", "apiVersion"],
    ];

    private readonly Lock _lock = new(); // guards the buckets
    private readonly (Limit Limit, ExpiringCache<TokenBucket> Buckets)[] _limits =
    [
        .. settings.Limits.Select(limit => (limit, new ExpiringCache<TokenBucket>(limit.CacheSize > 0 ? limit.CacheSize : 4096, time))),
    ];

    public static ConfigurationKind<Settings> Kind { get; } =
        new("Configuration", "eventratelimit.admission.k8s.io/v1alpha1") { Validate = document => Field.Collect(document, Check) };

    public string Name => "EventRateLimit";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (attributes.Request.DryRun || !(attributes.Is("", "events") || attributes.Is("events.k8s.io", "events")))
            return default;
        string? refusal = null;
        foreach (var (limit, buckets) in _limits)
        {
            var key = KeyOf(attributes, limit.Type);
            lock (_lock)
            {
                if (!buckets.TryGet(key, out var bucket))
                    buckets.Set(key, bucket = new(limit.Qps, limit.Burst, time), TimeSpan.MaxValue);
                if (!bucket.TryTake())
                    refusal ??= $"limit reached on type {limit.Type} for key {key}";
            }
        }
        // Without Retry-After, clients drop the event instead of sending it again.
        return refusal is null ? default : throw StatusException.TooManyRequests($"Too many requests: {refusal}", retryAfterSeconds: 0);
    }

    private static string KeyOf(AdmissionAttributes write, string type) =>
        type switch
        {
            "Namespace" => write.Request.Namespace,
            "User" => write.Request.User.Name,
            "SourceAndObject" => string.Concat(SourceAndObject.Select(path => write.Document.Text(path))),
            _ => "",
        };

    private static void Check(Field root)
    {
        root["limits"].Required("must not be empty");
        foreach (var limit in root["limits"].Items)
        {
            limit["type"].RequiredOneOf("Server", "Namespace", "User", "SourceAndObject");
            foreach (var rate in new[] { limit["burst"], limit["qps"] }.Where(rate => rate.Required() && rate.Number <= 0))
                rate.Invalid("must be positive");
            limit["cacheSize"].NonNegative();
        }
    }

    internal sealed record Settings(IReadOnlyList<Limit> Limits);

    internal sealed record Limit(string Type, int Qps, int Burst, int CacheSize);
}
