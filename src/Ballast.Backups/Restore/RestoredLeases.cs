using System.Collections.Concurrent;
using Ballast.Admin;
using Ballast.Client;
using Ballast.Client.LeaderElection;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Backups.Restore;

/// <summary>
/// A snapshot's Leases name the leaders of its time. Their successors would wait 15 s for those to expire, and meanwhile Services would
/// send traffic to the pods of the snapshot, which may be gone.
/// </summary>
/// <param name="api">An administrator's client.</param>
/// <param name="restoredAt">The first revision of the restored store.</param>
public sealed class RestoredLeases(ApiClient api, long restoredAt, TimeProvider time)
{
    private static readonly string[] Components = ["kube-controller-manager", "kube-scheduler"];
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    // Leases in an etcd of their own have other revisions, which may never reach those of the restored one.
    private readonly ConcurrentDictionary<string, long> _releasedAt = [];

    /// <summary>Enough for a Lease that has to expire.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Releases them, and waits for new leaders. If there is none, that is a warning: the data is restored all the same.</summary>
    public async Task<string> HandOverAsync(ISteps steps, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, Timeout, time);
        var areLed = await Task.WhenAll(Components.Select(name => poll.UntilAsync(() => HasNewLeaderAsync(name, cancel), cancel)));
        foreach (var (name, _) in Components.Zip(areLed).Where(component => !component.Second))
            steps.Warn($"no {name} has become the leader {poll.Within}: see ballast status");
        return "";
    }

    private async Task<bool> HasNewLeaderAsync(string name, CancellationToken cancel)
    {
        var leases = api.Resources<V1Lease>();
        try
        {
            if (await leases.FindAsync("kube-system", name, cancel) is not { Spec: not null } lease)
                return true; // Nothing keeps a candidate waiting.
            if (ResourceVersions.Parse(lease.Metadata.ResourceVersion) > _releasedAt.GetValueOrDefault(name, restoredAt))
                return lease.Spec.HolderIdentity is { Length: > 0 };
            // The holder may still live on another machine. That is harmless only if its writes are fenced.
            if (LeaseLock.EndpointOf(lease) is null || _releasedAt.ContainsKey(name))
                return false;
            var released = await leases.UpdateAsync(lease with { Spec = lease.Spec with { HolderIdentity = "" } }, cancel);
            _releasedAt[name] = ResourceVersions.Parse(released.Metadata.ResourceVersion);
            return false;
        }
        catch (Exception failure) when (failure.IsApiFailureOrDeadline(cancel))
        {
            return false; // A conflict, or an API server that has only just started.
        }
    }
}
