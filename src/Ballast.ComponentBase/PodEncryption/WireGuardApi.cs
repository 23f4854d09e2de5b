namespace Ballast.ComponentBase.PodEncryption;

/// <summary>What nodes and <c>apply</c> tell each other about WireGuard. See docs/decisions/0079-wireguard.md.</summary>
public static class WireGuardApi
{
    /// <summary>Not the usual 51820, which the machine's own VPN may have.</summary>
    public const int Port = 51878;

    /// <summary>The key of <c>kubeadm-config</c> with the cluster's <see cref="WireGuardStage"/>.</summary>
    public const string StageKey = "WireGuard";

    public const string PublicKeyAnnotation = "ballast.dev/wireguard-public-key";

    /// <summary>Holds a Node's <see cref="WireGuardStatus"/>.</summary>
    public const string StatusAnnotation = "ballast.dev/wireguard-status";

    public const string InvalidStage = $"{StageKey} in the ConfigMap kube-system/kubeadm-config should be Off, Accept, Send or Require";

    /// <summary>Where kube-proxy keeps the node's stage. A flag of its own would keep an older build from running the manifest.</summary>
    public static string StageFileBeside(string probeStateFile) => Path.ChangeExtension(probeStateFile, ".wireguard.json");

    /// <summary>False for a cluster that has never encrypted, but also for one whose ConfigMap has lost the key.</summary>
    public static bool HasKey(IDictionary<string, string>? data) => data?.ContainsKey(StageKey) == true;

    /// <returns>Null if the ConfigMap names none, or an unknown one.</returns>
    public static WireGuardStage? StageIn(IDictionary<string, string>? data) =>
        data?.TryGetValue(StageKey, out var text) == true ? ParseStage(text.Trim()) : null;

    internal static WireGuardStage? ParseStage(string text) =>
        Enum.GetNames<WireGuardStage>().Contains(text) ? Enum.Parse<WireGuardStage>(text) : null;
}
