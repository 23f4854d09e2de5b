using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>A pod runs where the devices are that its ResourceClaims ask for. Claims without devices get theirs with the node.</summary>
internal sealed class DynamicResourcesPlugin
    : IPreEnqueuePlugin,
        IPreFilterPlugin,
        IFilterPlugin,
        IPostFilterPlugin,
        IPreScorePlugin,
        INormalizeScorePlugin,
        IReservePlugin,
        IPreBindPlugin,
        IEnqueueExtensions
{
    private const string PluginName = "DynamicResources";

    /// <summary>The maximum number of pods that can share a claim.</summary>
    private const int MaxConsumers = 256;

    /// <summary>The maximum number of alternatives in a request.</summary>
    private const int MaxAlternatives = 8;

    private static readonly Status NotReachable = Status.Unresolvable(PluginName, "resourceclaim not available on the node");
    private static readonly Status NoDevices = Status.Unresolvable(PluginName, "cannot allocate all claims");
    private static readonly Status GivenUp = Status.Unresolvable(PluginName, "timed out trying to allocate devices");

    private readonly PodClaims _claims;
    private readonly DevicePools _pools;
    private readonly ExtendedResources _extended;
    private readonly ResourceClient<V1Pod> _pods;
    private readonly Store<V1DeviceClass> _classes;
    private readonly Store<V1Node> _nodes;
    private readonly IIndex<Resourcev1ResourceClaim> _byDevice;
    private readonly PendingAllocations _pending;
    private readonly UnansweredAllocations _unanswered;
    private readonly ClaimWriter _writer;
    private readonly IDeviceSelector _selector;
    private readonly IEventRecorder _events;
    private readonly TimeProvider _time;
    private readonly TimeSpan _filterTimeout;

    public DynamicResourcesPlugin(
        ApiClient client,
        SharedInformerFactory informers,
        IDeviceSelector selector,
        IEventRecorder events,
        DynamicResourcesArgs arguments,
        TimeProvider time,
        bool hasTaintRules = false
    )
    {
        var claims = informers.For<Resourcev1ResourceClaim>();
        _claims = new(claims.Store);
        _pending = new(claims);
        _unanswered = new(claims, time);
        _byDevice = DeviceUse.IndexOn(claims.Store);
        _pools = new(informers.For<V1ResourceSlice>(), hasTaintRules ? informers.For<V1DeviceTaintRule>() : null);
        _classes = informers.For<V1DeviceClass>().Store;
        _extended = new(_classes);
        _pods = client.Resources<V1Pod>();
        _nodes = informers.For<V1Node>().Store;
        _writer = new(client.Resources<Resourcev1ResourceClaim>(), claims.Store, _unanswered, arguments.BindingTimeout, time);
        _selector = selector;
        _events = events;
        _time = time;
        _filterTimeout = arguments.FilterTimeout;
        Events =
        [
            new(ClusterEvents.NodeAdded | ClusterEvents.NodeLabels | ClusterEvents.NodeAllocatable),
            QueueingHint.On<Resourcev1ResourceClaim>(ClusterEvents.ResourceClaim, IsHelpedBy),
            new(ClusterEvents.PodUpdated, (_, e) => _claims.Of(e.Pod!).Problem is null),
            new(
                ClusterEvents.DeviceClass
                    | ClusterEvents.ResourceSlice
                    | (hasTaintRules ? ClusterEvents.DeviceTaintRule : ClusterEvents.None)
            ),
        ];
    }

    public string Name => PluginName;

    public IReadOnlyList<QueueingHint> Events { get; }

    public void Attach(SchedulingProfile profile) { }

    public Status? PreEnqueue(PodInfo pod) => _claims.Of(pod).Problem is { } problem ? Status.Unresolvable(Name, problem) : null;

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        var hasExtended = _extended.AreRequestedBy(pod);
        if (pod.Pod.Spec.ResourceClaims is null or { Count: 0 } && !hasExtended)
            return Status.Skip;
        var (claims, problem) = _claims.Of(pod);
        if (problem is not null)
            return Status.Unresolvable(Name, problem);
        if (claims.Count == 0 && !hasExtended)
            return Status.Skip;
        var pending = _pending.List();
        var ready = new List<Resourcev1ResourceClaim>();
        var open = new List<OpenClaim>();
        foreach (var claim in claims)
        {
            if (claim.Status?.Allocation is not null)
            {
                if (claim.Status.ReservedFor?.Count >= MaxConsumers && !IsReserved(claim, pod))
                    return Status.Unresolvable(Name, "resourceclaim in use");
                ready.Add(claim);
            }
            else if (pending.Any(p => p.Metadata.Uid == claim.Metadata.Uid))
                return Status.Unresolvable(Name, $"resource claim {ObjectKey.Of(claim)} is in the process of being allocated");
            else if (Open(claim, out problem) is { } found)
                open.Add(found);
            else
                return Status.Unresolvable(Name, problem!);
        }
        var use = new DeviceUse(_byDevice, [.. pending, .. _unanswered.List().Where(sent => !IsWrittenFirst(sent, open, pod))]);
        var devices = new PodDevices(ready, open, _pools.Current, use) { SearchStarted = _time.GetTimestamp() };
        state.Write(devices);
        state.Write(new DeviceSupply((resource, node) => Count(devices, resource, node)));
        return null;
    }

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node)
    {
        var devices = OnNode(state.Read<PodDevices>(), pod, node.Allocatable);
        foreach (var claim in devices.Ready)
            if (!IsUsable(claim, node.Name, node.Labels))
                return NotReachable;
        return devices.Open.Count == 0 ? null : Search(devices, node.Name, node.Labels).Refusal;
    }

    /// <summary>If no node fits because a claim has unused devices elsewhere, the claim is deallocated so that it can get others.</summary>
    public async ValueTask<PostFilterResult> PostFilterAsync(
        CycleState state,
        PodInfo pod,
        Snapshot snapshot,
        IReadOnlyDictionary<string, Status> nodeStatuses,
        CancellationToken cancel
    )
    {
        if (state.Find<PodDevices>() is not { } devices)
            return new(null, "no new claims to deallocate");
        // An error, so that the pod is retried after a backoff: no event would say that there is more time now.
        if (snapshot.Nodes.FirstOrDefault(n => nodeStatuses.GetValueOrDefault(n.Name) == GivenUp) is { } late)
            throw new PluginException($"node {late.Name}: {GivenUp.Reasons[0]}");
        var refusing = snapshot.Nodes.Where(n => nodeStatuses.GetValueOrDefault(n.Name) == NotReachable);
        var idle = refusing
            .SelectMany(n => OnNode(devices, pod, n.Allocatable).Ready.Where(c => !IsUsable(c, n.Name, n.Labels)))
            .FirstOrDefault(c => (c.Status.ReservedFor ?? []).All(r => r.Uid == pod.Uid));
        if (idle is null)
            return new(null, "still not schedulable");
        await _writer.DeallocateAsync(idle, cancel);
        return new(null, "deallocation of ResourceClaim completed");
    }

    public Status? PreScore(CycleState state, PodInfo pod, Snapshot snapshot, IReadOnlyList<NodeInfo> nodes) =>
        state.Find<PodDevices>()?.Open.Any(claim => claim.Requests.Any(alternatives => alternatives.Count > 1)) == true
            ? null
            : Status.Skip;

    /// <summary>The earlier the alternatives that a node can satisfy, the better (KEP-4816).</summary>
    public long Score(CycleState state, PodInfo pod, NodeInfo node)
    {
        if (state.Find<PodDevices>() is not { } devices)
            return 0;
        var chosen = Search(OnNode(devices, pod, node.Allocatable), node.Name, node.Labels).Chosen ?? [];
        return devices
            .Open.SelectMany(claim => claim.Requests)
            .SelectMany(alternatives => alternatives.Index())
            .Where(a => a.Item.Alternative is not null && chosen.Any(c => ReferenceEquals(c.Request, a.Item)))
            .Sum(a => MaxAlternatives - a.Index);
    }

    public void NormalizeScore(CycleState state, PodInfo pod, IReadOnlyList<NodeInfo> nodes, Span<long> scores) =>
        Scores.Normalize(scores, reverse: false);

    public Status? Reserve(CycleState state, PodInfo pod, string nodeName)
    {
        if (state.Find<PodDevices>() is not { } anywhere)
            return null;
        var node = _nodes.Get("", nodeName);
        var devices = OnNode(anywhere, pod, Resources.From(node?.Status?.Allocatable));
        state.Write(devices);
        var labels = node?.Metadata.Labels ?? new Dictionary<string, string>();
        // Other nodes may have used up the time in which this one was found.
        var (chosen, refusal) = Search(devices with { SearchStarted = _time.GetTimestamp() }, nodeName, labels);
        if (chosen is null)
            return refusal;
        devices.Held =
        [
            .. devices.Open.Select(
                (open, i) =>
                    open.Claim with
                    {
                        Status = new() { Allocation = Allocations.Of(open.Claim, [.. chosen.Where(c => c.Claim == i)], nodeName) },
                    }
            ),
        ];
        foreach (var claim in devices.Held)
            _pending.Add(claim);
        return null;
    }

    // What was written stays: the pod finds its claims again.
    public void Unreserve(CycleState state, PodInfo pod, string nodeName)
    {
        foreach (var claim in state.Find<PodDevices>()?.Held ?? [])
            _pending.Remove(claim);
    }

    public bool NeedsPreBind(CycleState state, PodInfo pod, string nodeName) => state.Find<PodDevices>() is not null;

    public async Task<Status?> PreBindAsync(CycleState state, PodInfo pod, string nodeName, CancellationToken cancel)
    {
        var devices = state.Read<PodDevices>();
        var reserved = new List<Resourcev1ResourceClaim>();
        try
        {
            foreach (var claim in devices.Held)
            {
                var written = await _writer.ReserveAsync(await _writer.EnsureAsync(claim, cancel), isNew: true, pod, cancel);
                _pending.Written(written);
                _pending.Remove(claim); // one that was just created had a provisional uid
                reserved.Add(written);
            }
            foreach (var claim in devices.Ready)
                reserved.Add(IsReserved(claim, pod) ? claim : await _writer.ReserveAsync(claim, isNew: false, pod, cancel));
            if (!Json.Same(devices.Extended, pod.Pod.Status?.ExtendedResourceClaimStatus))
                await ReportAsync(pod, devices.Extended, cancel);
            if (reserved.Any(HasConditions))
            {
                _events.Event(
                    pod.Pod,
                    EventType.Normal,
                    "BindingConditionsPending",
                    $"waiting for binding conditions for device on node {nodeName}",
                    "Scheduling"
                );
                await _writer.WaitAsync(reserved, cancel);
            }
            return null;
        }
        catch (Exception) when (!cancel.IsCancellationRequested)
        {
            // Others may use the claims while this pod looks for another node.
            foreach (var claim in reserved)
                await _writer.ReleaseAsync(claim, pod, cancel);
            throw;
        }
    }

    /// <summary>Tells the kubelet which claim holds the pod's extended resources; null clears an earlier attempt's value.</summary>
    private Task<V1Pod> ReportAsync(PodInfo pod, V1PodExtendedResourceClaimStatus? extended, CancellationToken cancel)
    {
        var status = new JsonObject { ["extendedResourceClaimStatus"] = JsonCodec.Api.SerializeToNode(extended) };
        return _pods.MergePatchAsync(
            pod.Namespace,
            pod.Key.Name,
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["uid"] = pod.Uid },
                ["status"] = status,
            },
            cancel,
            "status"
        );
    }

    /// <summary>The pod's claims, and one for the extended resources that a node does not get from a device plugin.</summary>
    private PodDevices OnNode(PodDevices devices, PodInfo pod, Resources allocatable)
    {
        if (pod.Requests.Scalars is null || ExtendedResourceClaim.For(pod.Pod, r => _extended.ClassOf(r, allocatable)) is not { } wanted)
            return devices;
        var claim = _claims.Own(pod, wanted.Claim.Metadata.Name) ?? wanted.Claim;
        if (claim.Status?.Allocation is not null)
            return devices with { Ready = [.. devices.Ready, claim], Extended = wanted.Status };
        var open = Open(claim, out var problem) ?? throw new PluginException(problem!);
        return devices with { Open = [.. devices.Open, open], Extended = wanted.Status };
    }

    private (IReadOnlyList<ChosenDevice>? Chosen, Status? Refusal) Search(
        PodDevices devices,
        string node,
        IDictionary<string, string> labels
    )
    {
        var search = new DeviceSearch(
            devices.Open,
            [.. devices.Pools.For(node)],
            devices.Use,
            (request, device) => IsSelected(devices.Pools, request, device),
            () => _filterTimeout > TimeSpan.Zero && _time.GetElapsedTime(devices.SearchStarted) > _filterTimeout,
            node,
            labels
        );
        return search.Run() is { } chosen ? (chosen, null) : (null, search.IsGivenUp ? GivenUp : NoDevices);
    }

    private (int Used, int All)? Count(PodDevices devices, string resource, NodeInfo node)
    {
        if (_extended.ClassOf(resource, node.Allocatable) is not { } name || _classes.Get("", name) is not { } its)
            return null;
        var all = devices
            .Pools.For(node.Name)
            .SelectMany(pool => pool.Devices)
            .Where(d => d.IsReachableFrom(node.Name, node.Labels) && Matches(devices.Pools, its.Spec.Selectors ?? [], $"class {name}", d))
            .ToList();
        return (all.Count(d => devices.Use.IsUsed(d.Id)), all.Count);
    }

    private bool IsSelected(Pools pools, DeviceRequest request, OfferedDevice device) =>
        Matches(pools, request.Class.Spec.Selectors ?? [], $"class {request.Class.Metadata.Name}", device)
        && Matches(pools, request.Selectors, $"claim {request.Claim}", device);

    private bool Matches(Pools pools, IList<V1DeviceSelector> selectors, string whose, OfferedDevice device)
    {
        for (var i = 0; i < selectors.Count; i++)
        {
            try
            {
                if (!pools.Matches(_selector, selectors[i].Cel.Expression, device))
                    return false;
            }
            catch (PluginException e)
            {
                throw new PluginException($"{whose}: selector #{i}: {e.Message}", e);
            }
        }
        return true;
    }

    /// <summary>The claim with its classes; null and the reason if one does not exist.</summary>
    private OpenClaim? Open(Resourcev1ResourceClaim claim, out string? problem)
    {
        problem = null;
        var requests = new List<IReadOnlyList<DeviceRequest>>();
        foreach (var request in claim.Spec.Devices?.Requests ?? [])
        {
            var alternatives = new List<DeviceRequest>();
            if (request.Exactly is { } exact)
            {
                if (Class(exact.DeviceClassName, request.Name, out problem) is not { } its)
                    return null;
                alternatives.Add(
                    new(
                        ObjectKey.Of(claim),
                        request.Name,
                        null,
                        its,
                        exact.AllocationMode == "All",
                        (int)Math.Min(exact.Count ?? 1, int.MaxValue),
                        exact.AdminAccess == true,
                        [.. exact.Selectors ?? []],
                        exact.Tolerations,
                        exact.Capacity?.Requests
                    )
                );
            }
            foreach (var alternative in request.FirstAvailable ?? [])
            {
                if (Class(alternative.DeviceClassName, $"{request.Name}/{alternative.Name}", out problem) is not { } its)
                    return null;
                alternatives.Add(
                    new(
                        ObjectKey.Of(claim),
                        request.Name,
                        alternative.Name,
                        its,
                        alternative.AllocationMode == "All",
                        (int)Math.Min(alternative.Count ?? 1, int.MaxValue),
                        IsAdmin: false,
                        [.. alternative.Selectors ?? []],
                        alternative.Tolerations,
                        alternative.Capacity?.Requests
                    )
                );
            }
            requests.Add(alternatives);
        }
        return new(claim, requests);
    }

    private V1DeviceClass? Class(string name, string request, out string? problem)
    {
        var found = _classes.Get("", name);
        problem = found is null ? $"request {request}: device class {name} does not exist" : null;
        return found;
    }

    private bool IsUsable(Resourcev1ResourceClaim claim, string node, IDictionary<string, string> labels)
    {
        if (!PodDevices.IsReachable(claim, node, labels))
            return false;
        if (!HasConditions(claim))
            return true;
        try
        {
            return ClaimWriter.IsReady(claim) || !_writer.IsLate(claim);
        }
        catch (PluginException)
        {
            // The driver could not get the device ready: the claim needs another one.
            return false;
        }
    }

    private bool IsHelpedBy(PodInfo pod, Resourcev1ResourceClaim? old, Resourcev1ResourceClaim now)
    {
        var (claims, problem) = _claims.Of(pod);
        if (problem is not null)
            return false;
        // Its devices are free for others.
        if (old?.Status?.Allocation is not null && now.Status?.Allocation is null)
            return true;
        return claims.Any(c => c.Metadata.Uid == now.Metadata.Uid) && (old is null || !Json.Same(old.Status, now.Status));
    }

    /// <summary>
    /// Such a claim may get the devices of its unanswered write again: that write and the new one cannot both be applied, and the pod's
    /// other claims are written only after this one. The claim for extended resources, which the pod owns, comes last.
    /// </summary>
    private static bool IsWrittenFirst(Resourcev1ResourceClaim claim, List<OpenClaim> open, PodInfo pod) =>
        open is [var first, ..] ? first.Claim.Metadata.Uid == claim.Metadata.Uid : PodClaims.IsOwner(pod, claim);

    private static bool HasConditions(Resourcev1ResourceClaim claim) =>
        claim.Status.Allocation.Devices?.Results?.Any(r => r.BindingConditions is { Count: > 0 }) == true;

    private static bool IsReserved(Resourcev1ResourceClaim claim, PodInfo pod) =>
        claim.Status.ReservedFor?.Any(r => r.Uid == pod.Uid) == true;
}
