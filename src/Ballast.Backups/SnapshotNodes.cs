using System.Net;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.Backups;

/// <summary>The Nodes of the cluster that a snapshot is from, read without an API server.</summary>
public static class SnapshotNodes
{
    private const int KubeletPort = 10250;

    /// <summary>Where their kubelets listen. Null if Nodes are encrypted.</summary>
    public static IReadOnlyList<(string Node, IPEndPoint Kubelet)>? Read(string snapshot, CancellationToken cancel)
    {
        var contents = SnapshotContents.Read(snapshot, cancel);
        List<(string, IPEndPoint)> kubelets = [];
        foreach (var stored in contents.ValuesOf(contents.Names.Where(name => name.Split('/') is [.., "minions", _])).Values)
        {
            if (StoredValue.Parse(stored.Value) is not { } json)
                return null;
            if ((string?)json["kind"] != V1Node.KubeKind)
                continue; // It is in a namespace of that name.
            var node = JsonCodec.Api.Deserialize<V1Node>(json.ToJsonString())!;
            if (IPAddress.TryParse(node.Status?.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address, out var address))
                kubelets.Add((node.Name(), new(address, KubeletPort)));
        }
        return kubelets;
    }
}
