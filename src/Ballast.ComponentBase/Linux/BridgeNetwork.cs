using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Ballast.ComponentBase.Linux;

/// <summary>The CNI configuration of the default pod network: the reference plugins, with a bridge and the node's pod ranges.</summary>
/// <param name="Bridge">The name of the bridge.</param>
/// <param name="AddressFolder">Where the addresses that pods have are recorded.</param>
public sealed record BridgeNetwork(string Bridge, string AddressFolder)
{
    /// <summary>Runtimes use the first file by name, so any other plugin wins.</summary>
    public const string FileName = "99-ballast.conflist";

    public const string DefaultBridge = "cni0";

    /// <summary>Null leaves it to the plugin, which takes 1500.</summary>
    public int? Mtu { get; init; }

    /// <summary>For containerd, which fills in the ranges.</summary>
    public string Template() =>
        Render(
            """{{range $i, $range := .PodCIDRRanges}}{{if $i}}, {{end}}[{"subnet": "{{$range}}"}]{{end}}""",
            """{{range $i, $route := .Routes}}{{if $i}}, {{end}}{"dst": "{{$route}}"}{{end}}"""
        );

    public string For(IReadOnlyList<IPNetwork> ranges) =>
        Render(
            string.Join(", ", ranges.Select(range => $$"""[{"subnet": "{{range}}"}]""")),
            string.Join(", ", ranges.Select(range => $$"""{"dst": "{{DefaultRoute(range)}}"}"""))
        );

    private static string DefaultRoute(IPNetwork range) =>
        range.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? "0.0.0.0/0" : "::/0";

    // kube-proxy masquerades: the plugin would also do it to traffic for other nodes' pods.
    // The bridge's address is forced, because a node that registers again gets other ranges.
    private string Render(string ranges, string routes) =>
        $$$"""
            {
              "cniVersion": "0.4.0",
              "name": "ballast",
              "plugins": [
                {
                  "type": "bridge", "bridge": "{{{JsonEncodedText.Encode(Bridge)}}}",
                  "isGateway": true, "ipMasq": false, "hairpinMode": true, "forceAddress": true,{{{(
                Mtu is null ? "" : $" \"mtu\": {Mtu},"
            )}}}
                  "ipam": {
                    "type": "host-local", "dataDir": "{{{JsonEncodedText.Encode(AddressFolder)}}}",
                    "ranges": [{{{ranges}}}],
                    "routes": [{{{routes}}}]
                  }
                },
                {"type": "portmap", "capabilities": {"portMappings": true}}
              ]
            }

            """;
}
