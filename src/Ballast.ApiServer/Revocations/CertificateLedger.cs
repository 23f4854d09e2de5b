using System.Collections.Concurrent;
using System.Threading.Channels;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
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
    private static readonly TimeSpan CleanEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly IObjectStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ObjectFeed _feed;
    private readonly ConcurrentDictionary<string, ClientCertificate> _known = new(); // by key
    private readonly ConcurrentDictionary<string, long> _stored = new(); // the version of each key in etcd
    private readonly ConcurrentQueue<ClientCertificate> _unstored = new();
    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(1);
    private RevocationSet _storedRevocations = RevocationSet.Empty;
    private bool _comparesAll; // set when etcd may have lost records, and now and then

    public CertificateLedger(IObjectStore store, RevocationList revocations, TimeProvider time, ILogger log)
    {
        _store = store;
        Revocations = revocations;
        _time = time;
        _log = log;
        _feed = new(() => store, Resource, this, time, log);
    }

    public RevocationList Revocations { get; }

    public IReadOnlyList<ClientCertificate> Certificates => [.. _known.Values];

    /// <summary>Completes when it has what was revoked while this server was away.</summary>
    public Task Synced => _feed.Synced;

    public string? NotReadyBecause => Synced.IsCompleted ? null : "the revoked certificates have not been read yet";

    public void NoteUse(ClientCertificate certificate)
    {
        if (!_known.TryAdd(Known + certificate.Id, certificate))
            return;
        _unstored.Enqueue(certificate);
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
        CompareAll();
    }

    public void Set(StoredObject changed) => Take([changed]);

    public void Remove(StoredObject gone)
    {
        _known.TryRemove(gone.Key, out _);
        _stored.TryRemove(gone.Key, out _);
        if (gone.Key.StartsWith(RevokedKeys, StringComparison.Ordinal))
            CompareAll();
    }

    private void CompareAll()
    {
        Volatile.Write(ref _comparesAll, true);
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
        var expired = new ObservedAges<string>(_time);
        await using var cleaning = _time.CreateTimer(_ => CompareAll(), null, CleanEvery, CleanEvery);
        await foreach (var _ in _news.Reader.ReadAllAsync(stop))
        {
            try
            {
                var comparesAll = Interlocked.Exchange(ref _comparesAll, false);
                await StoreMissingAsync(comparesAll, stop);
                if (comparesAll)
                    await UnlessDoneAsync(new ExpiredCertificates(_store, Certificates).DeleteAsync(_time.GetUtcNow(), expired, stop));
            }
            catch (StorageException failure)
            {
                _log.LogInformation("Cannot store what is known of client certificates, will retry: {Error}", failure.Message);
                await Task.Delay(RetryAfter, _time, stop);
                CompareAll();
            }
        }
    }

    private async Task StoreMissingAsync(bool comparesAll, CancellationToken stop)
    {
        var revoked = Revocations.Current;
        foreach (var entry in comparesAll || revoked != _storedRevocations ? revoked.Entries : [])
            await StoreAsync(RevokedKeys + entry.Id, entry, stop);
        _storedRevocations = revoked;
        while (_unstored.TryDequeue(out var certificate))
            await StoreAsync(Known + certificate.Id, certificate, stop);
        foreach (var certificate in comparesAll ? Certificates : [])
            await StoreAsync(Known + certificate.Id, certificate, stop);
    }

    private Task StoreAsync<T>(string key, T record, CancellationToken cancel) =>
        _stored.ContainsKey(key) ? Task.CompletedTask : UnlessDoneAsync(_store.CreateAsync(key, Encode(key, record), null, cancel));

    private static async Task UnlessDoneAsync(Task write)
    {
        try
        {
            await write;
        }
        catch (StorageException late) when (late.Error is StorageError.KeyExists or StorageError.NotFound or StorageError.Conflict)
        {
            // Another server was first.
        }
    }
}
