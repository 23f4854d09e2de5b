using Ballast.Admin.Hosts;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.SelfRepair;

/// <summary>
/// For a host of an external etcd, which knows no API. It leaves its request in etcd. A control plane asks the API in its place, marks the
/// request as granted, and holds the change lock until the key is gone.
/// </summary>
/// <param name="connect">A client of the other members; it is disposed of here.</param>
internal sealed class RelayedPermits(Func<EtcdClient> connect, HostPaths paths, TimeProvider time) : IPermits
{
    private const string Prefix = "/ballast.dev/etcd-self-repair/";

    /// <summary>The request of a host that has died goes with its lease.</summary>
    private const int LeaseSeconds = 30;

    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>Longer than a control plane takes to look, and shorter than the lease.</summary>
    internal TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(20);

    internal sealed record Entry(PermitRequest Request, bool IsGranted);

    public Task RequireEnabledAsync(CancellationToken cancel)
    {
        RelayedConsent.Require(paths);
        return Task.CompletedTask;
    }

    public async Task RunAsync(PermitRequest request, Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        using var etcd = connect();
        var key = Prefix + request.Host;
        var lease = await etcd.Leases.GrantAsync(LeaseSeconds, cancel);
        try
        {
            // A grant that an earlier process got may have outlived its lock.
            await PutAsync(new(request, IsGranted: false));
            var poll = new Poll(PollEvery, Timeout, time);
            if (!await poll.UntilAsync(async () => Read(await etcd.KeyValues.GetAsync(key, cancel)) is { IsGranted: true }, cancel))
                throw new ClusterException("no control plane has allowed it") { Hint = "the log of a control plane's kubelet says why" };
            var working = work(cancel);
            while (!await working.EndsWithinAsync(RenewEvery, time))
                await RenewAsync();
            await working;
        }
        finally
        {
            await WhereAnsweredAsync(() => etcd.Leases.RevokeAsync(lease, CancellationToken.None));
        }

        async Task PutAsync(Entry entry)
        {
            var there = await etcd.KeyValues.GetAsync(key, cancel);
            var put = await etcd.KeyValues.PutIfModRevisionAsync(key, there?.ModRevision ?? 0, Bytes(entry), lease, cancel);
            if (!put.Succeeded)
                throw new ClusterException("its earlier request is just being answered");
        }

        // As the API servers renew their endpoints: with a new lease. The old one expires without a key.
        Task RenewAsync() =>
            cancel.IsCancellationRequested
                ? Task.CompletedTask
                : WhereAnsweredAsync(async () =>
                {
                    lease = await etcd.Leases.GrantAsync(LeaseSeconds, cancel);
                    await PutAsync(new(request, IsGranted: true));
                });
    }

    /// <summary>A control plane's side: answers the requests that wait, and returns when their work is over.</summary>
    /// <exception cref="ClusterException">One is not allowed now.</exception>
    public static async Task RelayAsync(EtcdClient etcd, IPermits permits, TimeProvider time, CancellationToken cancel)
    {
        await RelayedConsent.PublishAsync(etcd, permits, cancel);
        var waiting = await etcd.KeyValues.RangeAsync(KeyRange.Prefix(Prefix), new(Serializable: true), cancel);
        // In any order, so that one that is refused does not hide the others for good.
        foreach (var stored in waiting.KeyValues.Shuffle())
        {
            if (Read(stored) is { IsGranted: false } entry)
                await permits.RunAsync(entry.Request, token => GrantAsync(stored, entry with { IsGranted = true }, token), cancel);
        }

        async Task GrantAsync(EtcdKeyValue stored, Entry granted, CancellationToken token)
        {
            if (
                !(await etcd.KeyValues.PutIfModRevisionAsync(stored.Key, stored.ModRevision, Bytes(granted), stored.Lease, token)).Succeeded
            )
                return;
            for (var isAtWork = true; isAtWork; await Task.Delay(PollEvery, time, token))
                await WhereAnsweredAsync(async () => isAtWork = Read(await etcd.KeyValues.GetAsync(stored.Key, token)) == granted);
        }
    }

    private static async Task WhereAnsweredAsync(Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (EtcdException)
        {
            // The next turn tries again, and at worst the lease expires.
        }
    }

    private static byte[] Bytes(Entry entry) => JsonCodec.Web.SerializeToUtf8Bytes(entry);

    private static Entry? Read(EtcdKeyValue? stored) => stored is null ? null : JsonCodec.Web.Deserialize<Entry>(stored.Value.Span);
}
