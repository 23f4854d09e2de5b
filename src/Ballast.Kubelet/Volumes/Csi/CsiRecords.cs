using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>What it takes to release a pod's CSI volume once the pod and its claim are gone.</summary>
/// <param name="StagingPath">Empty if the volume is not staged.</param>
internal sealed record CsiRecord(string DriverName, string VolumeHandle, string StagingPath = "", bool Attachable = false)
{
    /// <summary>The bytes that this node has last seen it with; 0 if that is not known.</summary>
    public long Size { get; init; }

    /// <summary>Its name in a Node's status.</summary>
    [JsonIgnore]
    public string UniqueName => $"kubernetes.io/csi/{DriverName}^{VolumeHandle}";
}

/// <summary>
/// The CSI volumes that may be mounted, by their folder in a pod's. A record is on disk before a driver is called, and stays until the
/// driver has confirmed the release. Safe for concurrent use.
/// </summary>
internal sealed class CsiRecords(PodFolders folders, ILogger logger)
{
    private readonly ConcurrentDictionary<string, CsiRecord> _records = new(
        from uid in folders.Uids
        from folder in folders.Volumes(uid, PodFolders.Csi)
        let record = CheckpointFile.Read(FileIn(folder), (CsiRecord file) => file, logger, JsonCodec.Web)
        where record is not null
        select KeyValuePair.Create(folder, record)
    );

    public event Action? Changed;

    public IEnumerable<CsiRecord> All => _records.Values;

    public CsiRecord? Find(string folder) => _records.GetValueOrDefault(folder);

    public void Add(string folder, CsiRecord record)
    {
        if (Find(folder) == record)
            return;
        CheckpointFile.Write(FileIn(folder), record, JsonCodec.Web);
        _records[folder] = record;
        Changed?.Invoke();
    }

    public void Remove(string folder)
    {
        File.Delete(FileIn(folder));
        _records.TryRemove(folder, out _);
        Changed?.Invoke();
    }

    private static string FileIn(string folder) => Path.Combine(folder, "vol_data.json");
}
