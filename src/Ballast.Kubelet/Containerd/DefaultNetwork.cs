using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Runtimes.Cri;

namespace Ballast.Kubelet.Containerd;

/// <summary>The CNI configuration that containerd writes from our template, once, when it first learns the node's pod ranges.</summary>
internal static class DefaultNetwork
{
    /// <summary>A copy of <c>mtu</c>, which tells ours from one that an administrator has put into the file.</summary>
    private const string OwnMtu = "ballastMtu";

    /// <summary>Gives it its final name, and the current ranges and MTU. A runtime that was set up by others is left alone.</summary>
    public static async Task UpdateAsync(
        CriConnection connection,
        string[] ranges,
        (int Value, bool IsStated) mtu,
        CancellationToken cancel
    )
    {
        if (
            await ContainerdSettings.ReportedAsync(connection, cancel) is not { } config
            || (string?)JsonNode.Parse(config)?["cni"]?["confDir"] is not { } folder
        )
            return;
        // containerd uses the first file by name. Ours sorts last, so that any other wins.
        var generated = Path.Combine(folder, "10-containerd-net.conflist");
        var ours = Path.Combine(folder, BridgeNetwork.FileName);
        if (File.Exists(generated))
            File.Move(generated, ours, overwrite: true);
        if (File.Exists(ours))
            Set(ours, ranges, mtu);
    }

    /// <summary>A node whose Node was deleted gets other ranges when it registers again.</summary>
    internal static void Set(string path, string[] ranges, (int Value, bool IsStated) mtu)
    {
        var wanted = new JsonArray([.. ranges.Select(range => new JsonArray(new JsonObject { ["subnet"] = range }))]);
        var bridge = JsonNode.Parse(File.ReadAllText(path))?["plugins"]?[0];
        if (bridge?["ipam"] is not { } ipam)
            return;
        var before = bridge.DeepClone();
        if (mtu.IsStated || JsonNode.DeepEquals(bridge["mtu"], bridge[OwnMtu]))
            (bridge["mtu"], bridge[OwnMtu]) = (mtu.Value, mtu.Value);
        ipam["ranges"] = wanted;
        bridge["forceAddress"] = true; // The files of earlier releases lack it.
        if (!JsonNode.DeepEquals(before, bridge))
            AtomicFile.Write(path, JsonCodec.Default.Serialize(bridge.Root), AtomicFile.Public);
    }
}
