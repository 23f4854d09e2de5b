using System.Text.Json.Serialization;
using Wire = global::DevicePlugins.V1beta1;

namespace Ballast.Kubelet.DevicePlugins;

/// <summary>The devices of one resource that one container has. The names are those of upstream's checkpoint.</summary>
/// <param name="DeviceIDs">By NUMA node, or <see cref="NoNumaNode"/>.</param>
/// <param name="AllocResp">The plugin's answer to <c>Allocate</c>.</param>
internal sealed record DeviceAllocation(
    string PodUID,
    string ContainerName,
    string ResourceName,
    IReadOnlyDictionary<long, string[]> DeviceIDs,
    byte[]? AllocResp
)
{
    public const long NoNumaNode = -1;

    [JsonIgnore]
    public IEnumerable<string> Ids => DeviceIDs.Values.SelectMany(ids => ids).Distinct().Order(StringComparer.Ordinal);

    [JsonIgnore]
    public Wire.ContainerAllocateResponse Response => Wire.ContainerAllocateResponse.Parser.ParseFrom(AllocResp ?? []);

    public static Dictionary<long, string[]> ByNumaNode(IEnumerable<Wire.Device> devices) =>
        (
            from device in devices
            from node in (device.Topology?.Nodes ?? []).Select(n => n.Id).DefaultIfEmpty(NoNumaNode)
            group device.Id by node
        ).ToDictionary(node => node.Key, node => node.ToArray());
}

/// <summary>
/// Upstream's <c>kubelet_internal_checkpoint</c>, so that either kubelet can follow the other under running pods.
/// </summary>
/// <param name="RegisteredDevices">The ids of the healthy devices, by resource.</param>
internal sealed record DeviceCheckpoint(
    IReadOnlyList<DeviceAllocation>? PodDeviceEntries,
    IReadOnlyDictionary<string, string[]>? RegisteredDevices
)
{
    private const string Name = "kubelet_internal_checkpoint";

    internal sealed record Stored(DeviceCheckpoint Data, uint Checksum);

    public static DeviceCheckpoint? Read(string folder, ILogger logger) =>
        CheckpointFile.Read(Path.Combine(folder, Name), (Stored file) => file.Data, logger);

    public void Write(string folder) => CheckpointFile.Write(Path.Combine(folder, Name), new Stored(this, Checksum()));

    /// <summary>Upstream checks the FNV-1a of how Go prints these structures.</summary>
    public uint Checksum()
    {
        var entries = (PodDeviceEntries ?? []).Select(e =>
            $"{{PodUID:(string){e.PodUID} ContainerName:(string){e.ContainerName} ResourceName:(string){e.ResourceName} "
            + $"DeviceIDs:(checkpoint.DevicesPerNUMA){Map(e.DeviceIDs.OrderBy(d => d.Key))} AllocResp:([]uint8){List(e.AllocResp ?? [])}}}"
        );
        var devices = (RegisteredDevices ?? new Dictionary<string, string[]>()).OrderBy(d => d.Key, StringComparer.Ordinal);
        var text =
            $"(checkpoint.checkpointData){{PodDeviceEntries:([]checkpoint.PodDevicesEntry){List(entries)} "
            + $"RegisteredDevices:(map[string][]string){Map(devices)}}}";
        return Fnv.Hash(text);

        static string List<T>(IEnumerable<T> items) => $"[{string.Join(' ', items)}]";

        static string Map<T>(IEnumerable<KeyValuePair<T, string[]>> map) =>
            "map" + List(map.Select(entry => FormattableString.Invariant($"{entry.Key}:{List(entry.Value)}")));
    }
}
