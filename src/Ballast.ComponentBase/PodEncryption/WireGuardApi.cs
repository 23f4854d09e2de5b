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

    /// <returns>Null if the ConfigMap names an unknown one.</returns>
    public static WireGuardStage? StageIn(IDictionary<string, string>? data) =>
        data?.TryGetValue(StageKey, out var text) == true ? ParseStage(text.Trim()) : WireGuardStage.Off;

    internal static WireGuardStage? ParseStage(string text) =>
        Enum.GetNames<WireGuardStage>().Contains(text) ? Enum.Parse<WireGuardStage>(text) : null;
}
