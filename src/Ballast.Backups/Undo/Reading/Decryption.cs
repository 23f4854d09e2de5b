using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Etcd;

namespace Ballast.Backups.Undo.Reading;

/// <summary>Has a scratch API server decrypt a value of the change log, by storing it under its own key in that server's etcd.</summary>
internal sealed class Decryption(EtcdClient etcd, string prefix, ApiClient api, TimeProvider time)
{
    /// <summary>A cache that meets a value without its key never catches up.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private bool _isStuck;

    /// <param name="key">Of a cluster-scoped object, below the prefix.</param>
    /// <returns>Null if the server lacks its key.</returns>
    public async Task<JsonObject?> ReadAsync(ApiResource resource, string key, ReadOnlyMemory<byte> value, CancellationToken cancel)
    {
        if (_isStuck)
            return null;
        key = $"{prefix.TrimEnd('/')}/{key}";
        var old = await etcd.KeyValues.GetAsync(key, cancel);
        var stored = await etcd.KeyValues.PutIfModRevisionAsync(key, old?.ModRevision ?? 0, value, 0, cancel);
        using var limit = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            var read = await resource.On(api).FindDocumentAsync(null, key[(key.LastIndexOf('/') + 1)..], either.Token);
            return read?.ResourceVersion == $"{stored.Revision}" ? read : null;
        }
        catch (Exception unreadable) when (unreadable.IsApiFailure || unreadable is OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            _isStuck = limit.IsCancellationRequested;
            return null;
        }
    }
}
