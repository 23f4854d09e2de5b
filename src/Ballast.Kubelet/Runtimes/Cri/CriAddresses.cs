using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>The addresses that CNI gave a pod.</summary>
internal static class CriAddresses
{
    /// <summary>At most one of each IP family, as the API demands. That of the node's primary family comes first.</summary>
    public static IReadOnlyList<string> Of(Wire.PodSandboxNetworkStatus? network, string nodeIP) =>
        network is null
            ? []
            :
            [
                .. network
                    .AdditionalIps.Select(more => more.Ip)
                    .Prepend(network.Ip)
                    .DistinctBy(IsIPv6)
                    .OrderBy(ip => IsIPv6(ip) != IsIPv6(nodeIP)),
            ];

    private static bool IsIPv6(string address) => address.Contains(':', StringComparison.Ordinal);
}
