using System.Collections.Concurrent;
using System.Threading.Channels;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;
using static Ballast.ApiServer.Revocations.CertificateRecords;
using static Ballast.ComponentBase.Revocations.RevocationApi;

namespace Ballast.ApiServer.Revocations;

/// <summary>
/// Keeps the client certificates that the cluster has seen, and merges the revocations of etcd and of this host's disk, each into the
/// other. That is how a command's revocation spreads, and how a restored etcd gets back those that it has lost.
/// </summary>
internal sealed class CertificateLedger : IFeedConsumer
{
    private static readonly TimeSpan KeptAfterExpiry = TimeSpan.FromDays(7);
    private static readonly TimeSpan CleanEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly IObjectStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ObjectFeed _feed;
    private readonly ConcurrentDictionary<string, ClientCertificate> _known = new(); // by key
    private readonly ConcurrentDictionary<string, long> _stored = new(); // the version of each key in etcd
    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(1);

    public CertificateLedger(IObjectStore store, RevocationList revocations, TimeProvider time, ILogger log)
    {
        (_store, Revocations, _time, _log) = (store, revocations, time, log);
        _feed = new(() => store, Resource, this, time, log);
    }

    public RevocationList Revocations { get; }

    public IReadOnlyList<ClientCertificate> Certificates => [.. _known.Values];

    /// <summary>Completes when it has what was revoked while this server was away.</summary>
    public Task Synced => _feed.Synced;

    public string? NotReadyBecause => Synced.IsCompleted ? null : "the revoked certificates have not been read yet";

    public void NoteUse(ClientCertificate certificate)
    {
        if (_known.TryAdd(Known + certificate.Id, certificate))
            _news.Writer.TryWrite(true);
    }

    /// <summary>Completes when etcd has it.</summary>
    public Task RevokeAsync(ClientCertificate certificate, CancellationToken cancel) =>
        StoreAsync(RevokedKeys + certificate.Id, Revocation.Of(certificate, _time.GetUtcNow()), cancel);

    public Task RunAsync(CancellationToken stop) => Supervisor.RunAsync([_feed.RunAsync, KeepOnDiskAsync, KeepInEtcdAsync], stop);

    public void Replace(IReadOnlyList<StoredObject> objects)
    {
        _stored.Clear();
        Take(objects);
    }

    public void Set(StoredObject changed) => Take([changed]);

    public void Remove(StoredObject gone)
    {
        _known.TryRemove(gone.Key, out _);
        _stored.TryRemove(gone.Key, out _);
        _news.Writer.TryWrite(true);
    }

    private void Take(IReadOnlyList<StoredObject> objects)
    {
        foreach (var stored in objects)
            _stored[stored.Key] = stored.Version;
        var certificates = Below(Known).Select(stored => _known[stored.Key] = Decode<ClientCertificate>(stored)).ToList();
        Revocations.Add(Below(RevokedKeys).Select(Decode<Revocation>));
        // A request that was approved before a revocation can be signed after it.
        RevokeDescendants(certificates);
        _news.Writer.TryWrite(true);

        IEnumerable<StoredObject> Below(string prefix) => objects.Where(stored => stored.Key.StartsWith(prefix, StringComparison.Ordinal));
    }

    private void RevokeDescendants(IReadOnlyList<ClientCertificate> among) =>
        Revocations.Add(Revocations.Current.Reaches(among).Select(certificate => Revocation.Of(certificate, _time.GetUtcNow())));

    /// <summary>Apart from the writes to etcd, so that neither waits for the other.</summary>
    private async Task KeepOnDiskAsync(CancellationToken stop)
    {
        for (var seen = RevocationSet.Empty; ; )
        {
            await Revocations.GrownBeyond(seen).WaitAsync(stop);
            seen = Revocations.Current;
            RevokeDescendants(Certificates);
            _news.Writer.TryWrite(true);
            Revocations.Save();
        }
    }

    private async Task KeepInEtcdAsync(CancellationToken stop)
    {
        await Synced.WaitAsync(stop);
        await using var cleaning = _time.CreateTimer(_ => _news.Writer.TryWrite(true), null, CleanEvery, CleanEvery);
        await foreach (var _ in _news.Reader.ReadAllAsync(stop))
        {
            try
            {
                await StoreMissingAsync(stop);
                await ForgetExpiredAsync(stop);
            }
            catch (StorageException failure)
            {
                _log.LogInformation("Cannot store what is known of client certificates, will retry: {Error}", failure.Message);
                await Task.Delay(RetryAfter, _time, stop);
                _news.Writer.TryWrite(true);
            }
        }
    }

    private async Task StoreMissingAsync(CancellationToken stop)
    {
        foreach (var entry in Revocations.Current.Entries)
            await StoreAsync(RevokedKeys + entry.Id, entry, stop);
        foreach (var (key, certificate) in _known)
            await StoreAsync(key, certificate, stop);
    }

    /// <summary>One through which another was issued stays: it links that to its own parents.</summary>
    private async Task ForgetExpiredAsync(CancellationToken stop)
    {
        var (parents, limit) = (_known.Values.SelectMany(child => child.Parents).ToHashSet(), _time.GetUtcNow() - KeptAfterExpiry);
        foreach (var (key, certificate) in _known)
        {
            if (certificate.NotAfter < limit && !parents.Contains(certificate.Id) && _stored.TryGetValue(key, out var version))
                await UnlessDoneAsync(_store.DeleteAsync(key, version, stop));
        }
    }

    private Task StoreAsync<T>(string key, T record, CancellationToken cancel) =>
        _stored.ContainsKey(key) ? Task.CompletedTask : UnlessDoneAsync(_store.CreateAsync(key, Encode(key, record), null, cancel));

    private static async Task UnlessDoneAsync(Task write)
    {
        try
        {
            await write;
        }
        catch (StorageException late) when (late.Error is StorageError.KeyExists or StorageError.NotFound)
        {
            // Another server was first.
        }
    }
}
