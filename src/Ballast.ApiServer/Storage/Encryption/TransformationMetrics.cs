using System.Diagnostics;
using Ballast.ApiMachinery.Objects;
using Prometheus;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>Encryptions and decryptions, under upstream's names.</summary>
internal static class TransformationMetrics
{
    public const string ToStorage = "to_storage";
    public const string FromStorage = "from_storage";

    private static readonly Counter Operations = Metrics
        .CreateCounter(
            "apiserver_storage_transformation_operations_total",
            "Values encrypted and decrypted. The status is OK unless that failed.",
            ["resource", "transformation_type", "transformer_prefix", "status"]
        )
        .PerResource();
    private static readonly Histogram Duration = Metrics.CreateHistogram(
        "apiserver_storage_transformation_duration_seconds",
        "Time to encrypt or decrypt a value.",
        ["transformation_type", "transformer_prefix"],
        new() { Buckets = Histogram.ExponentialBuckets(5e-6, 2, 25) }
    );

    public static void Succeeded(GroupResource resource, string type, IEncryptionProvider provider, long started)
    {
        Operations.WithLabels(resource.ToString(), type, provider.Prefix, "OK").Inc();
        Duration.WithLabels(type, provider.Prefix).Observe(Stopwatch.GetElapsedTime(started).TotalSeconds);
    }

    public static void Failed(GroupResource resource, string type, IEncryptionProvider? provider) =>
        Operations.WithLabels(resource.ToString(), type, provider?.Prefix ?? "unknown", "unknown-non-grpc").Inc();
}
