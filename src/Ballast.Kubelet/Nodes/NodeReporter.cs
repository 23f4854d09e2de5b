using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// Registers the Node, as soon as a server answers and again if it is deleted. Reports its status on change and periodically.
/// </summary>
internal sealed class NodeReporter(
    ApiClient api,
    NodeStatusBuilder builder,
    IRuntime runtime,
    KubeletOptions options,
    IEventRecorder events,
    TimeProvider time,
    ILogger<NodeReporter> logger
)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // In case the watch is silently behind.
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMinutes(2);

    private readonly ResourceClient<V1Node> _nodes = api.Resources<V1Node>();
    private readonly Dictionary<string, string> _told = []; // Condition type to the reason last reported as an event.
    private readonly ServerVersion _version = new(api, time);
    private readonly LastNode _last = new(options.RootFolder, logger);
    private readonly NodeImages _images = new(runtime, options.Node.MaxImages, time, logger);
    private volatile V1Node? _node;
    private long _reported;
    private long _read;
    private bool _toldOfReboot;
    private IList<string> _podCidrs = []; // As last sent to the runtime.
    private string? _mtuLabel; // Likewise.

    /// <summary>The Node as last seen; null until it is registered.</summary>
    public V1Node? Node => _node;

    /// <summary>Tells when others have changed the Node. Without it, the Node is read in every round.</summary>
    public OwnNode? Watch { get; init; }

    private bool IsAsWatched => _node is { } known && Watch?.Current?.ResourceVersion() == known.ResourceVersion();

    public bool HasReportedShutdown =>
        _node?.Status?.Conditions?.Any(c => c is { Type: "Ready", Message: NodeStatusBuilder.ShuttingDown }) == true;

    /// <summary>Raised after the Node was registered.</summary>
    public event Action? Registered;

    /// <summary>Raised with a range for pods that the Node no longer has. Nobody routes to the addresses in it.</summary>
    public event Action<IPNetwork>? PodRangeLost;

    public async Task RunAsync(CancellationToken cancel)
    {
        Emit("Starting", "Starting kubelet.");
        while (true)
        {
            var changed = builder.Changed;
            var watched = Watch?.Changed;
            var wait = options.Node.StatusUpdateFrequency;
            try
            {
                builder.Version = await _version.GetAsync(cancel);
                if (_version.IsPending)
                    wait = RetryInterval;
                if (!IsAsWatched || time.GetElapsedTime(_read) >= ReadInterval)
                    await ReadOrRegisterAsync(cancel);
                _last.Remember(_node!);
                if (options.DefaultPodNetwork && !await TryUpdatePodCidrAsync(cancel))
                    wait = RetryInterval;
                await ReportAsync(cancel);
            }
            catch (HttpOperationException e) when (e.IsNotFound && options.Node.Register)
            {
                wait = RetryInterval; // It was deleted a moment ago.
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                logger.LogInformation("Error updating node status, will retry {Node}: {Error}", options.NodeName, e.ApiMessage);
                wait = RetryInterval;
            }
            await UntilMarkedUnknownAsync(watched, orUntil: Task.WhenAny(Task.Delay(wait, time, cancel), changed).Unwrap());
        }
    }

    /// <summary>Other changes wait for the next round, or two writers that disagree would take turns at full speed.</summary>
    private async Task UntilMarkedUnknownAsync(Task? watched, Task orUntil)
    {
        while (watched is not null && await Task.WhenAny(orUntil, watched) != orUntil)
        {
            watched = Watch!.Changed;
            if (Watch.Current?.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "Unknown" }) == true)
                return;
        }
        await orUntil;
    }

    /// <summary>The controller manager may have marked it Unknown while it was cut off.</summary>
    private async Task ReadOrRegisterAsync(CancellationToken cancel)
    {
        if (_node is not null && await _nodes.FindAsync(null, options.NodeName, cancel) is { } current)
            _node = current;
        else
            await RegisterAsync(cancel);
        _read = time.GetTimestamp();
    }

    private async Task RegisterAsync(CancellationToken cancel)
    {
        if (!options.Node.Register)
        {
            _node = await _nodes.GetAsync(null, options.NodeName, cancel);
            return;
        }
        if (_node is not null)
            logger.LogInformation("The node is gone, registering it again {Node}", options.NodeName);
        // Admission may refuse even a write that changes nothing, and without its Node a rebooted host sets up no pod network.
        var existing = await _nodes.FindAsync(null, options.NodeName, cancel);
        _node = existing is null ? await CreateAsync(cancel) : await AdoptAsync(existing, cancel);
        logger.LogInformation("Successfully registered node {Node}", options.NodeName);
        Registered?.Invoke();
    }

    private async Task<V1Node> CreateAsync(CancellationToken cancel)
    {
        try
        {
            return await _nodes.CreateAsync(_last.Restore(builder.Node()), cancel);
        }
        catch (HttpOperationException e) when (e.IsAlreadyExists)
        {
            return await AdoptAsync(await _nodes.GetAsync(null, options.NodeName, cancel), cancel);
        }
        catch (HttpOperationException e) when (e.Response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.UnprocessableEntity)
        {
            _last.ForgetLabelsAndTaints();
            throw;
        }
    }

    /// <summary>Labels follow the flags; taints are the administrator's by now. A provider id can be set only once.</summary>
    private async Task<V1Node> AdoptAsync(V1Node node, CancellationToken cancel)
    {
        var labels = builder.Labels();
        if (
            labels.Any(label => node.GetLabel(label.Key) != label.Value)
            || node.GetAnnotation(NodeStatusBuilder.ProvidedIPAnnotation) != builder.ProvidedIPs
        )
        {
            var metadata = new JsonObject
            {
                ["labels"] = JsonCodec.Api.SerializeToNode(labels),
                ["annotations"] = new JsonObject { [NodeStatusBuilder.ProvidedIPAnnotation] = builder.ProvidedIPs },
            };
            node = await _nodes.MergePatchAsync(null, options.NodeName, new JsonObject { ["metadata"] = metadata }, cancel);
        }
        if (options.Node.ProviderID is not { } wanted || wanted == node.Spec?.ProviderID)
            return node;
        if (string.IsNullOrEmpty(node.Spec?.ProviderID))
            return await _nodes.MergePatchAsync(null, options.NodeName, new V1Node { Spec = new() { ProviderID = wanted } }, cancel);
        logger.LogWarning("The node keeps the provider id {Kept}: to get {Wanted}, delete it", node.Spec.ProviderID, wanted);
        return node;
    }

    /// <summary>The range is the flag's or, later, the controller manager's. A network with addresses of its own needs none.</summary>
    private async Task<bool> TryUpdatePodCidrAsync(CancellationToken cancel)
    {
        var ranges = _node!.Spec?.PodCIDRs ?? (_node.Spec?.PodCIDR is { } only ? [only] : []);
        var mtu = _node.GetLabel(NodeMtu.Label);
        if (ranges.Count == 0 || (ranges.SequenceEqual(_podCidrs) && mtu == _mtuLabel))
            return true;
        if (mtu is not null && NodeMtu.Parse(mtu) is null)
            Emit(
                "InvalidMTU",
                $"The label {NodeMtu.Label} is ignored: it must be from {NodeMtu.Least} to {NodeMtu.Most}",
                EventType.Warning
            );
        try
        {
            var isUsed = await runtime.UsePodCidrAsync(string.Join(',', ranges), NodeMtu.Parse(mtu), cancel);
            foreach (var lost in isUsed ? _podCidrs.Except(ranges) : [])
                PodRangeLost?.Invoke(IPNetwork.Parse(lost));
            _podCidrs = ranges;
            _mtuLabel = mtu;
            return true;
        }
        catch (Exception e) when (e is RuntimeException or IOException or JsonException)
        {
            logger.LogInformation("The runtime cannot be told the range of pod addresses, will retry: {Error}", e.Message);
            return false;
        }
    }

    private async Task ReportAsync(CancellationToken cancel)
    {
        var status = builder.Status(_node!.Status);
        status.Images = await _images.ListAsync(_node.Status?.Images, cancel);
        RecordConditions(status);
        var boot = status.NodeInfo?.BootID;
        if (!_toldOfReboot && _node.Status?.NodeInfo?.BootID is { Length: > 0 } lastBoot && lastBoot != boot)
        {
            Emit("Rebooted", $"Node {options.NodeName} has been rebooted, boot id: {boot}", EventType.Warning);
            _toldOfReboot = true;
        }
        if (
            _reported != 0
            && time.GetElapsedTime(_reported) < options.Node.StatusReportFrequency
            && SameButForHeartbeats(_node.Status!, status)
        )
            return;
        var patch = new JsonObject { ["status"] = JsonCodec.Api.SerializeToNode(status) };
        // Addresses are merged by their type, and a dual-stack node has two of one type.
        patch["status"]!["addresses"]?.AsArray().Add((JsonNode)new JsonObject { ["$patch"] = "replace" });
        // What an earlier runtime could do must not stay.
        patch["status"]!["runtimeHandlers"] ??= null;
        patch["status"]!["features"] ??= null;
        patch["status"]!["images"] ??= null;
        patch["status"]!["nodeInfo"]!["swap"] ??= null;
        if (_node.Status?.NodeInfo?.RunningInUserNamespace is not null)
            patch["status"]!["nodeInfo"]!["runningInUserNamespace"] ??= null;
        foreach (var gone in _node.Status?.Allocatable?.Keys.Except(status.Allocatable.Keys) ?? [])
            patch["status"]!["allocatable"]![gone] = null;
        _node = await _nodes.StrategicMergePatchAsync(null, options.NodeName, patch.ToJsonString(), cancel, subresource: "status");
        _reported = time.GetTimestamp();
    }

    private static bool SameButForHeartbeats(V1NodeStatus before, V1NodeStatus after) =>
        before.Conditions is { } conditions
        && after.Conditions.All(c =>
            conditions.Any(b => (b.Type, b.Status, b.Reason, b.Message) == (c.Type, c.Status, c.Reason, c.Message))
        )
        && Text(before, after) == Text(after, after);

    /// <summary>Of the addresses and the capacity, only what the kubelet itself reports.</summary>
    private static string Text(V1NodeStatus status, V1NodeStatus own) =>
        JsonCodec.Api.Serialize(
            new V1NodeStatus
            {
                Addresses = own.Addresses is null ? null : status.Addresses,
                RuntimeHandlers = status.RuntimeHandlers,
                Images = status.Images,
                Features = status.Features,
                DaemonEndpoints = status.DaemonEndpoints,
                NodeInfo = status.NodeInfo,
                Capacity = status
                    .Capacity?.Where(c => own.Capacity.ContainsKey(c.Key))
                    .OrderBy(c => c.Key, StringComparer.Ordinal)
                    .ToDictionary(),
                Allocatable = status.Allocatable?.OrderBy(c => c.Key, StringComparer.Ordinal).ToDictionary(),
            }
        );

    private void RecordConditions(V1NodeStatus status)
    {
        foreach (var condition in status.Conditions)
        {
            var reason =
                condition.Type == "Ready"
                    ? condition.Status == "True"
                        ? "NodeReady"
                        : "NodeNotReady"
                    : condition.Reason.Replace("Kubelet", "Node", StringComparison.Ordinal);
            if (_told.GetValueOrDefault(condition.Type) == reason)
                continue;
            _told[condition.Type] = reason;
            Emit(reason, $"Node {options.NodeName} status is now: {reason}");
        }
    }

    private void Emit(string reason, string message, string type = EventType.Normal) =>
        events.Event(NodeReference.To(options.NodeName, _node?.Metadata.Uid), type, reason, message);
}
