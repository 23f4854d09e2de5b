using System.Runtime.CompilerServices;
using Ballast.Etcd;

namespace Ballast.Backups.Restore;

/// <summary>Edits a <see cref="ScratchEtcd"/>, which has no other writer.</summary>
internal static class ScratchKeys
{
    public static async IAsyncEnumerable<EtcdKeyValue> ScanAsync(
        this IKeyValues keys,
        string prefix,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var rest = KeyRange.Prefix(prefix);
        while ((await keys.RangeAsync(rest, new(Limit: 500), cancel)).KeyValues is [.., var last] page)
        {
            foreach (var stored in page)
                yield return stored;
            rest = rest with { Start = last.Key + '\0' };
        }
    }

    public static async Task PutAsync(this IKeyValues keys, string key, ReadOnlyMemory<byte> value, CancellationToken cancel) =>
        await keys.PutIfModRevisionAsync(key, (await keys.GetAsync(key, cancel))?.ModRevision ?? 0, value, 0, cancel);

    public static async Task DeleteAsync(this IKeyValues keys, string key, CancellationToken cancel)
    {
        if (await keys.GetAsync(key, cancel) is { } stored)
            await keys.DeleteIfModRevisionAsync(key, stored.ModRevision, cancel);
    }
}
