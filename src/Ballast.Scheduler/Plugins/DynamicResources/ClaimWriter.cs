using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>Writes a claim's allocation and its reservation for the pod, and undoes both.</summary>
internal sealed class ClaimWriter(
    ResourceClient<Resourcev1ResourceClaim> api,
    Store<Resourcev1ResourceClaim> claims,
    UnansweredAllocations unanswered,
    TimeSpan bindingTimeout,
    TimeProvider time
)
{
    private const string Finalizer = "resource.kubernetes.io/delete-protection";

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    /// <param name="claim">As the scheduler knows it; with the devices in its status if it has just found them.</param>
    /// <param name="isNew">Whether the devices are to be written, too.</param>
    /// <param name="pod">The pod that needs the claim.</param>
    /// <param name="cancel">Ends the attempt.</param>
    /// <returns>The claim as it is now.</returns>
    public Task<Resourcev1ResourceClaim> ReserveAsync(Resourcev1ResourceClaim claim, bool isNew, PodInfo pod, CancellationToken cancel) =>
        Retry.OnConflictAsync(
            async token =>
            {
                var now = await api.GetAsync(claim.Metadata.NamespaceProperty, claim.Metadata.Name, token);
                var key = ObjectKey.Of(claim);
                if (now.Metadata.Uid != claim.Metadata.Uid || now.Metadata.DeletionTimestamp is not null)
                    throw new PluginException($"claim {key} got deleted in the meantime");
                if (isNew && now.Status?.Allocation is not null)
                    throw new PluginException($"claim {key} got allocated elsewhere in the meantime");
                if (!isNew && now.Status?.Allocation is null)
                    throw new PluginException($"claim {key} got deallocated in the meantime");
                // First, so that a claim with devices is never deleted without being deallocated.
                if (isNew && now.Metadata.Finalizers?.Contains(Finalizer) != true)
                    now = await api.UpdateAsync(
                        now with
                        {
                            Metadata = now.Metadata with { Finalizers = [.. now.Metadata.Finalizers ?? [], Finalizer] },
                        },
                        token
                    );
                var allocation = isNew ? claim.Status.Allocation : now.Status!.Allocation;
                var reserved = now with
                {
                    Status = (now.Status ?? new()) with
                    {
                        Allocation = allocation with
                        {
                            AllocationTimestamp = allocation.AllocationTimestamp ?? WholeSeconds(time.GetUtcNow()),
                        },
                        ReservedFor =
                        [
                            // The cache may lack an earlier attempt's entry, and the API refuses a second one.
                            .. now.Status?.ReservedFor?.Where(user => user.Uid != pod.Uid) ?? [],
                            new()
                            {
                                Resource = "pods",
                                Name = pod.Key.Name,
                                Uid = pod.Uid,
                            },
                        ],
                    },
                };
                try
                {
                    return await api.UpdateStatusAsync(reserved, token);
                }
                catch (Exception e) when (isNew && FailedWrites.MayBeApplied(e))
                {
                    unanswered.Add(reserved);
                    throw;
                }
            },
            cancel
        );

    /// <summary>Creates a claim that so far only the scheduler knows. The result keeps the devices that were found for it.</summary>
    public async Task<Resourcev1ResourceClaim> EnsureAsync(Resourcev1ResourceClaim claim, CancellationToken cancel)
    {
        if (claim.Metadata.ResourceVersion is not null)
            return claim;
        var created = await api.CreateAsync(claim with { Metadata = claim.Metadata with { Uid = null }, Status = null }, cancel);
        return created with { Status = claim.Status };
    }

    /// <summary>The pod does not need the claim for now.</summary>
    public Task ReleaseAsync(Resourcev1ResourceClaim claim, PodInfo pod, CancellationToken cancel) =>
        api.StrategicMergePatchAsync(
            claim.Metadata.NamespaceProperty,
            claim.Metadata.Name,
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["uid"] = claim.Metadata.Uid },
                ["status"] = new JsonObject
                {
                    ["reservedFor"] = new JsonArray(new JsonObject { ["$patch"] = "delete", ["uid"] = pod.Uid }),
                },
            },
            cancel,
            "status"
        );

    /// <summary>Deallocates a claim's devices, so that it can get others.</summary>
    public Task DeallocateAsync(Resourcev1ResourceClaim claim, CancellationToken cancel) =>
        api.UpdateStatusAsync(claim with { Status = new() }, cancel);

    /// <summary>Waits until the drivers report the devices ready.</summary>
    /// <exception cref="PluginException">They report a failure, or do not report in time.</exception>
    public async Task WaitAsync(IReadOnlyList<Resourcev1ResourceClaim> reserved, CancellationToken cancel)
    {
        while (true)
        {
            // The cache may be a moment behind what was just written: then there is nothing to see yet.
            var now = reserved.Select(r => claims.Get(ObjectKey.Of(r)) is { Status.Allocation: not null } shown ? shown : r).ToArray();
            if (now.All(IsReady))
                return;
            if (now.FirstOrDefault(IsLate) is { } late)
                throw new PluginException($"claim {late.Metadata.Name} binding timeout");
            await Task.Delay(LookEvery, time, cancel);
        }
    }

    /// <summary>Whether all conditions are met under which the claim's devices can be used.</summary>
    /// <exception cref="PluginException">They never will be.</exception>
    public static bool IsReady(Resourcev1ResourceClaim claim)
    {
        foreach (var device in claim.Status.Allocation.Devices?.Results ?? [])
        {
            if (device.BindingConditions is null or { Count: 0 })
                continue;
            var conditions = claim
                .Status.Devices?.FirstOrDefault(d =>
                    d.Driver == device.Driver && d.Pool == device.Pool && d.Device == device.Device && d.ShareID == device.ShareID
                )
                ?.Conditions?.Where(c => c.Status == "True")
                .ToArray()
                ?? [];
            if (conditions.FirstOrDefault(c => device.BindingFailureConditions?.Contains(c.Type) == true) is { } failure)
                throw new PluginException(
                    $"claim {claim.Metadata.Name} binding failed: reason={failure.Reason}, message=\"{failure.Message}\""
                );
            if (device.BindingConditions.Any(wanted => conditions.All(c => c.Type != wanted)))
                return false;
        }
        return true;
    }

    public bool IsLate(Resourcev1ResourceClaim claim) =>
        claim.Status.Allocation.AllocationTimestamp is { } since && time.GetUtcNow().UtcDateTime - since > bindingTimeout;

    // API timestamps have one-second precision.
    private static DateTime WholeSeconds(DateTimeOffset time) => time.UtcDateTime.AddTicks(-(time.UtcTicks % TimeSpan.TicksPerSecond));
}
