using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Kubelet.DynamicResources;

/// <summary>A ResourceClaim that a driver may have prepared. The names are those of upstream's checkpoint.</summary>
/// <param name="PodUIDs">A set, as Go writes it: the values are empty.</param>
/// <param name="DriverState">By the driver's name.</param>
internal sealed record PreparedClaim(
    string ClaimUID,
    string ClaimName,
    string Namespace,
    IReadOnlyDictionary<string, JsonObject> PodUIDs,
    IReadOnlyDictionary<string, DriverState> DriverState
)
{
    /// <summary>Whether its drivers have answered this kubelet. A reboot may have undone what they did for the last one.</summary>
    [JsonIgnore]
    public bool IsPrepared { get; init; }

    [JsonIgnore]
    public IEnumerable<(string Driver, PreparedDevice Device)> Devices =>
        DriverState.SelectMany(driver => (driver.Value.Devices ?? []).Select(device => (driver.Key, device)));
}

/// <param name="Devices">Null until the driver has answered.</param>
internal sealed record DriverState(IReadOnlyList<PreparedDevice>? Devices);

/// <param name="RequestNames">The requests of the claim that it serves; none stands for all.</param>
internal sealed record PreparedDevice(
    string PoolName,
    string DeviceName,
    IReadOnlyList<string>? RequestNames,
    IReadOnlyList<string>? CDIDeviceIDs,
    string? ShareID = null
);

/// <summary>Upstream's <c>dra_manager_state</c>, so that either kubelet can follow the other under running pods.</summary>
internal sealed class DraCheckpoint(string root)
{
    private readonly string _path = Path.Combine(root, "dra_manager_state");

    internal sealed record Stored(string Data, uint Checksum);

    internal sealed record Content(IReadOnlyList<PreparedClaim>? ClaimInfoStateList)
    {
        [JsonPropertyName("kind")]
        public string Kind { get; } = "DRACheckpoint";

        [JsonPropertyName("apiVersion")]
        public string ApiVersion { get; } = "checkpoint.dra.kubelet.k8s.io/v1";
    }

    public IReadOnlyList<PreparedClaim> Read(ILogger logger) =>
        CheckpointFile.Read(_path, (Stored file) => CheckpointFile.Parse<Content>(file.Data), logger)?.ClaimInfoStateList ?? [];

    public void Write(IEnumerable<PreparedClaim> claims)
    {
        var data = JsonCodec.Default.Serialize(new Content([.. claims]));
        CheckpointFile.Write(_path, new Stored(data, Crc32(data)));
    }

    /// <summary>That of IEEE 802.3.</summary>
    public static uint Crc32(string text)
    {
        var crc = uint.MaxValue;
        foreach (var next in Encoding.UTF8.GetBytes(text))
        {
            crc ^= next;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc >> 1) ^ ((crc & 1) * 0xEDB88320);
        }
        return ~crc;
    }
}
