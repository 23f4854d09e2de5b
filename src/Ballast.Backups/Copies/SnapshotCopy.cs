using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Backups.Proofs;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.Etcd;

namespace Ballast.Backups.Copies;

/// <summary>A snapshot as the data of another cluster, which has its own CAs and reaches nothing of the first.</summary>
public sealed class SnapshotCopy
{
    private readonly string _file;
    private readonly HashSet<string> _localKeys = [];
    private readonly HashSet<string> _behindKms = [];

    private SnapshotCopy(string file, SnapshotContents contents)
    {
        _file = file;
        Revision = contents.Revision;
        Prefix = PrefixIn(contents);
        contents.Visit(
            (key, value) =>
            {
                if (!key.StartsWith(Prefix + "/", StringComparison.Ordinal) || StoredValue.KeyNameOf(value.Span) is not { } name)
                    return;
                if (value.Span.StartsWith("k8s:enc:kms:"u8))
                    _behindKms.Add(key[(Prefix.Length + 1)..]);
                else
                    _localKeys.Add(name);
            }
        );
    }

    /// <summary>Where the API servers kept their objects: <c>/registry</c>.</summary>
    public string Prefix { get; }

    public long Revision { get; }

    /// <summary>Whether it has objects that are encrypted with the keys of an EncryptionConfiguration.</summary>
    public bool NeedsKeys => _localKeys.Count > 0;

    /// <summary>The keys, below <see cref="Prefix"/>, of the objects that only a KMS can decrypt.</summary>
    public IReadOnlySet<string> BehindKms => _behindKms;

    /// <exception cref="ClusterException">It is damaged, or no snapshot of a cluster.</exception>
    public static async Task<SnapshotCopy> OpenAsync(string file, CancellationToken cancel)
    {
        await SnapshotFile.CheckAsync(file, cancel);
        return new(file, SnapshotContents.Read(file, cancel));
    }

    /// <summary>The cluster's EncryptionConfiguration without its KMS plugins, which a copy must not call.</summary>
    /// <param name="path">The cluster's file; null if it is not known.</param>
    /// <exception cref="ClusterException">A key that the snapshot needs is missing.</exception>
    public string KeysFrom(string? path)
    {
        try
        {
            SnapshotKeys.Require(_localKeys, path);
        }
        catch (ClusterException missing)
        {
            throw new ClusterException(missing.Message, 2)
            {
                Hint = "name a backup and its --key, or give --encryption-provider-config the file of the cluster that took the snapshot",
            };
        }
        return LocalKeys.Of(path!);
    }

    /// <summary>Reads through an API server that is thrown away afterwards, with whatever it has written.</summary>
    /// <param name="program">Full path of the ballast executable.</param>
    /// <param name="keys">The path of an EncryptionConfiguration; null for none.</param>
    /// <param name="scratch">A folder with room for the data.</param>
    public async Task<T> ReadAsync<T>(
        string program,
        string? keys,
        string scratch,
        Func<ApiClient, Task<T>> read,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        await using var etcd = await ScratchEtcd.FromSnapshotAsync(_file, scratch, time, cancel);
        await using var server = await ScratchApiServer.StartAsync(program, etcd, Prefix, keys, scratch, time, cancel, needsReady: false);
        return await read(server.Client);
    }

    /// <summary>Makes the data folder of the copy's only etcd member.</summary>
    /// <param name="without">Keys below <see cref="Prefix"/> that it does not get. One that ends with a slash stands for all below.</param>
    /// <param name="scratch">A folder with room for the data.</param>
    public async Task SeedAsync(Host host, IEnumerable<string> without, string scratch, TimeProvider time, CancellationToken cancel)
    {
        var file = Path.Combine(scratch, "seed.db");
        await using (var etcd = await ScratchEtcd.FromSnapshotAsync(_file, scratch, time, cancel))
        {
            foreach (var key in without.Select(key => $"{Prefix}/{key}"))
            {
                var range = key.EndsWith('/') ? KeyRange.Prefix(key) : KeyRange.Single(key);
                foreach (var found in (await etcd.Client.KeyValues.RangeAsync(range, new(), cancel)).KeyValues)
                    await etcd.Client.KeyValues.DeleteIfModRevisionAsync(found.Key, found.ModRevision, cancel);
            }
            await SnapshotFile.CreateAsync(
                file,
                (stream, token) => etcd.Client.Maintenance.SnapshotAsync(etcd.Endpoint, stream, token),
                before: null,
                cancel
            );
        }
        var peer = ClusterEtcd.PeerUrlOf(host);
        AtomicFile.Folder(Path.GetDirectoryName(host.Paths.EtcdData)!);
        await MemberData.MakeAsync(file, host.Paths.EtcdData, host.Name, peer, [(host.Name, peer)], "copy", cancel);
        File.Delete(file);
    }

    /// <summary>Several clusters may share an etcd. Then the one with the usual prefix is meant.</summary>
    private string PrefixIn(SnapshotContents contents) =>
        StoredCluster.PrefixesIn(contents).FirstOrDefault()
        ?? throw new ClusterException($"{_file} holds no Kubernetes cluster: it has no namespace kube-system");
}
