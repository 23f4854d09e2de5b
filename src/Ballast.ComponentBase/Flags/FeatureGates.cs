using Ballast.ComponentBase.Commands;

namespace Ballast.ComponentBase.Flags;

/// <summary>The features that <c>--feature-gates</c> switches on. Each gate needs an API that is not served by default.</summary>
/// <param name="enabled">Upstream's names. Those that no component asks about have no effect.</param>
public sealed class FeatureGates(params IReadOnlyCollection<string> enabled)
{
    public const string ClusterTrustBundle = "ClusterTrustBundle";
    public const string DeviceTaintRules = "DRADeviceTaintRules";
    public const string PodCertificateRequest = "PodCertificateRequest";
    public const string StorageVersionApi = "StorageVersionAPI";
    public const string StorageVersionMigrator = "StorageVersionMigrator";

    /// <exception cref="UsageException">A value is neither true nor false.</exception>
    public static FeatureGates Parse(IReadOnlyDictionary<string, string> flag) => new([.. flag.Where(IsOn).Select(gate => gate.Key)]);

    public bool IsEnabled(string gate) => enabled.Contains(gate);

    private static bool IsOn(KeyValuePair<string, string> gate) =>
        bool.TryParse(gate.Value, out var isOn)
            ? isOn
            : throw new UsageException($"--feature-gates: {gate.Key} must be true or false, not \"{gate.Value}\"", 2);
}
