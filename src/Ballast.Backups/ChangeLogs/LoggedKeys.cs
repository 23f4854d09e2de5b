using Ballast.Etcd;

namespace Ballast.Backups.ChangeLogs;

/// <summary>Which of etcd's changes the log has.</summary>
/// <param name="prefix">Where the API servers keep their objects.</param>
internal sealed class LoggedKeys(string prefix)
{
    /// <summary>They say which API servers live, who may write, and who wrote last.</summary>
    private static readonly string[] Transient = ["masterleases/", "peerserverleases/", "ballast/guards/", WriteAuthor.Key];

    public string Registry { get; } = prefix.TrimEnd('/') + "/";

    public string Author => field ??= Registry + WriteAuthor.Key;

    /// <summary>The key as a <see cref="Change"/> has it; null if none of its changes is logged.</summary>
    public string? Of(string etcdKey)
    {
        if (!etcdKey.StartsWith(Registry, StringComparison.Ordinal))
            return null;
        var key = etcdKey[Registry.Length..];
        return Array.Exists(Transient, transient => key.StartsWith(transient, StringComparison.Ordinal)) ? null : key;
    }

    /// <summary>Of a Lease, the log has only its creation, its deletion, and each new holder.</summary>
    public static bool IsLease(string key) => key.StartsWith("leases/", StringComparison.Ordinal);

    public static bool IsHeartbeat(string key, EtcdEvent change) =>
        IsLease(key) && change is { IsDelete: false, Previous: { } previous } && HolderOf(previous) == HolderOf(change.KeyValue);

    private static string? HolderOf(EtcdKeyValue lease) => (string?)StoredValue.Parse(lease.Value)?["spec"]?["holderIdentity"];
}
