using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.Flags;

/// <summary>The features that are on, by default or by <c>--feature-gates</c>.</summary>
/// <param name="enabled">Upstream's names.</param>
public sealed class FeatureGates(params IReadOnlyCollection<string> enabled)
{
    public const string ClusterTrustBundle = "ClusterTrustBundle";
    public const string DeviceTaintRules = "DRADeviceTaintRules";
    public const string HpaGeneration = "HPAGeneration";
    public const string HpaScaleToZero = "HPAScaleToZero";
    public const string LeaseCircuitBreaker = "NodeControllerLeaseCircuitBreaker";
    public const string PodCertificateRequest = "PodCertificateRequest";
    public const string StorageCapacityScoring = "StorageCapacityScoring";
    public const string StorageVersionApi = "StorageVersionAPI";
    public const string StorageVersionMigrator = "StorageVersionMigrator";
    public const string UnusedClaims = "PersistentVolumeClaimUnusedSinceTime";
    public const string VolumeLimitScaling = "VolumeLimitScaling";

    /// <summary>The version whose defaults these gates began with.</summary>
    public KubernetesVersion Version { get; init; } = KubernetesVersion.Latest;

    /// <summary>What a controller manager or scheduler of that version has without <c>--feature-gates</c>.</summary>
    public static FeatureGates DefaultsOf(KubernetesVersion version) => new([.. version.DefaultGates]) { Version = version };

    /// <summary>Refuses nothing: one list of gates is commonly given to all components. What has no effect gets a warning.</summary>
    /// <param name="flag">Items like <c>Name=true</c>. The last one for a name wins.</param>
    /// <param name="offByDefault">With <paramref name="onByDefault"/>, the gates that have an effect in this component.</param>
    /// <param name="onByDefault">See <paramref name="offByDefault"/>.</param>
    /// <param name="version">Switches some of <paramref name="offByDefault"/> on.</param>
    /// <param name="log">Gets the warnings.</param>
    public static FeatureGates Parse(
        IEnumerable<string> flag,
        IReadOnlyCollection<string> offByDefault,
        IReadOnlyCollection<string> onByDefault,
        KubernetesVersion version,
        ILogger log
    )
    {
        var enabled = onByDefault.Concat(offByDefault.Intersect(version.DefaultGates)).ToHashSet();
        foreach (var item in flag)
        {
            if (item.Split('=', StringSplitOptions.TrimEntries) is not [var gate, var value] || IsOn(value) is not { } isOn)
                log.LogWarning("--feature-gates: ignoring \"{Item}\", which is not like NAME=true or NAME=false", item);
            else if (!offByDefault.Contains(gate) && !onByDefault.Contains(gate))
                log.LogWarning("--feature-gates: {Gate} has no effect in this component; --help lists the gates that have", gate);
            else if (isOn)
                enabled.Add(gate);
            else
                enabled.Remove(gate);
        }
        return new(enabled) { Version = version };
    }

    public bool IsEnabled(string gate) => enabled.Contains(gate);

    private static bool? IsOn(string value) =>
        value.ToUpperInvariant() switch
        {
            "TRUE" or "T" or "1" => true,
            "FALSE" or "F" or "0" => false,
            _ => null,
        };
}
