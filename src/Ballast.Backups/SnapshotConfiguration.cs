using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Setup;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.Backups;

/// <summary>The configuration of the cluster that a snapshot is from, read without an API server.</summary>
public static class SnapshotConfiguration
{
    /// <summary>Null if it has none, or if ConfigMaps are encrypted.</summary>
    /// <exception cref="ClusterException">The snapshot or the configuration is damaged.</exception>
    public static ClusterConfiguration? Read(string snapshot, CancellationToken cancel)
    {
        const string Key = $"/configmaps/kube-system/{ClusterObjects.ConfigurationName}";
        var contents = SnapshotContents.Read(snapshot, cancel);
        var values = contents.ValuesOf(contents.Names.Where(name => name.EndsWith(Key, StringComparison.Ordinal))).Values;
        return values.ToList() is [var stored] && StoredValue.Parse(stored.Value) is { } map
            ? ClusterObjects.ConfigurationIn(JsonCodec.Api.Deserialize<V1ConfigMap>(map.ToJsonString())!)
            : null;
    }
}
