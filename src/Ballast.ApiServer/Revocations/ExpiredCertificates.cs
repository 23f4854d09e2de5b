using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Waiting;
using static Ballast.ApiServer.Revocations.CertificateRecords;

namespace Ballast.ApiServer.Revocations;

/// <summary>
/// Deletes the records of expired certificates. A renewal first inherits the parents of the certificate that it has replaced, so their
/// revocation still reaches it. Each write is conditional, because all servers do this.
/// </summary>
internal sealed class ExpiredCertificates(IObjectStore store, IReadOnlyList<ClientCertificate> known)
{
    /// <summary>So many deleted predecessors stay among a renewal's parents, for one who finds such a file leaked.</summary>
    public const int Predecessors = 10;

    private static readonly TimeSpan KeptAfterExpiry = TimeSpan.FromDays(7);

    private readonly HashSet<string> _recorded = [.. known.Select(certificate => certificate.Id)];
    private readonly ILookup<string, ClientCertificate> _children = known
        .SelectMany(child => child.Parents, (child, parent) => (child, parent))
        .ToLookup(link => link.parent, link => link.child);

    /// <summary>One through which another user got a certificate stays: a revocation of its own user has to find that.</summary>
    /// <param name="ages">For how long each has looked expired. A clock that is ahead would take the records of valid ones.</param>
    public async Task DeleteAsync(DateTimeOffset now, ObservedAges<string> ages, CancellationToken cancel)
    {
        var expired = known.Where(old => old.NotAfter < now).ToList();
        var ids = expired.Select(old => old.Id).ToHashSet();
        ages.Forget(id => !ids.Contains(id));
        foreach (var old in expired.OrderBy(old => old.NotAfter))
        {
            if (ages.Of(old.Id) >= KeptAfterExpiry && _children[old.Id].All(child => child.User == old.User))
                await DeleteAsync(old.Id, cancel);
        }
    }

    private async Task DeleteAsync(string id, CancellationToken cancel)
    {
        if (await ReadAsync(id, cancel) is not { } record)
            return;
        foreach (var child in _children[id])
        {
            if (await ReadAsync(child.Id, cancel) is not { } stored)
                return; // It has passed its parents on. The next pass knows to whom.
            var renewal = Decode<ClientCertificate>(stored);
            var parents = Decode<ClientCertificate>(record).Parents.Union(renewal.Parents).ToList();
            var forgotten = parents.Where(parent => parent == id || !_recorded.Contains(parent)).SkipLast(Predecessors);
            await store.UpdateAsync(
                stored.Key,
                stored.Version,
                Encode(stored.Key, renewal with { Parents = [.. parents.Except(forgotten)] }),
                null,
                cancel
            );
        }
        await store.DeleteAsync(record.Key, record.Version, cancel);
        _recorded.Remove(id);
    }

    private Task<StoredObject?> ReadAsync(string id, CancellationToken cancel) =>
        store.GetAsync(Known + id, ReadConsistency.Linearizable, cancel);
}
