using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Health;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.Fencing;

/// <summary>
/// Puts a node out of service once its pods that opted in cannot be running, and back when it is clean. It looks only at nodes that have
/// such pods, or one of the <see cref="FencingMarks"/>. See docs/production/fencing.md.
/// </summary>
internal sealed class FencingController : IController
{
    private const string Concerned = "fencing";
    private const string BesideEtcd =
        "A pod that has opted in to fencing runs beside etcd. If the node is cut off, its watchdog may reset it, and the member with it";

    private readonly ControllerContext _context;
    private readonly Store<V1Node> _nodes;
    private readonly IIndex<V1Node> _marked;
    private readonly IIndex<V1Pod> _optedIn;
    private readonly IIndex<V1Pod> _podsByNode;
    private readonly Store<V1ConfigMap> _configuration;
    private readonly Store<V1ConfigMap> _remediations;
    private readonly LeaseObserver _leases;
    private readonly NodeTasks _tasks;
    private readonly PeerChoice _peers;
    private readonly OutOfService _service;
    private readonly FenceVerifier _verifier;
    private readonly PowerSwitch _power;
    private readonly ILogger _logger;
    private (V1ConfigMap? Map, FencingSettings Value) _settings = (null, new(Enabled: false));
    private volatile string? _settingsProblem;

    public FencingController(ControllerContext context, NodeAccess access)
    {
        _context = context;
        _logger = context.Logs.CreateLogger<FencingController>();
        var nodes = context.Informers.For<V1Node>();
        var pods = context.Informers.For<V1Pod>();
        _nodes = nodes.Store;
        _podsByNode = pods.ByNode;
        _marked = nodes.Store.AddIndex(Concerned, node => IsMarked(node) ? [Concerned] : []);
        _optedIn = pods.Store.AddIndex(Concerned, pod => NeedsFencing(pod) ? [Concerned] : []);
        _configuration = context.Informers.For<V1ConfigMap>(ListScope.One("kube-system", "kubeadm-config")).Store;
        _remediations = context.Informers.For<V1ConfigMap>(RemediationLog.Scope).Store;
        _leases = new LeaseObserver(context, access.Manager);
        _tasks = new NodeTasks(context.Time, _logger);
        _peers = new PeerChoice(nodes, Random.Shared);
        _service = new OutOfService(context, access.Gate);
        _verifier = new FenceVerifier(context, access, _leases, _service);
        _power = new PowerSwitch(context, access, _leases, _service);
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        using var settings = Degradations.Watch("fence nodes", () => _settingsProblem);
        await _tasks.RunAsync(() => Pass(cancel), cancel);
    }

    private static bool IsMarked(V1Node node) =>
        node.GetAnnotation(FencingMarks.PeersAnnotation) is not null
        || FencingPromise.Of(node) is not null
        || FencingMarks.FenceOf(node) is not null;

    private static bool NeedsFencing(V1Pod pod) => FencingMarks.HasOptedIn(pod) && !pod.IsTerminal && pod.Spec?.NodeName is { Length: > 0 };

    private void Pass(CancellationToken cancel)
    {
        var settings = Settings();
        HashSet<string> hosting = settings.Enabled ? [.. _optedIn[Concerned].Select(pod => pod.Spec.NodeName)] : [];
        var nodes = _marked[Concerned]
            .Select(node => node.Name())
            .Union(hosting)
            .Select(name => _nodes.Get("", name))
            .OfType<V1Node>()
            .ToList();
        _verifier.KeepOnly(nodes);
        _peers.KeepOnly(nodes);
        if (nodes.Count == 0)
            return;
        _leases.KeepOnly(_nodes);
        // During a pause the nodes withdraw their promises, so that none stops its pods for nothing.
        var asksPromises = settings.UsesWatchdogs && !IsPaused();
        foreach (var node in nodes)
        {
            if (NextStep(node, settings, hosting.Contains(node.Name()), asksPromises, cancel) is { } step)
                _tasks.Open(node.Name(), step, cancel);
        }
    }

    /// <returns>Null if there is nothing to do for this node.</returns>
    private Func<Task>? NextStep(V1Node node, FencingSettings settings, bool isHosting, bool asksPromises, CancellationToken cancel)
    {
        var isFenced = FencingMarks.FenceOf(node) is not null;
        if (isFenced)
            return IsClean(node) ? () => _service.EndAsync(node, cancel) : null;

        var lease = _leases.Observe(node.Name());
        if (settings.UsesWatchdogs && _verifier.Suspect(node, lease) is { } suspicion)
            return () => _verifier.InvestigateAsync(suspicion, cancel);
        if (settings.PowersOff && isHosting && lease is not null && _power.IsDue(node, lease))
            return () => _power.FenceAsync(node, lease, settings, cancel);

        // Naming its peers is how a node is asked for a promise.
        var peers = isHosting && asksPromises ? _peers.For(node) : null;
        if (node.IsReady && peers != node.GetAnnotation(FencingMarks.PeersAnnotation))
            return () => NamePeersAsync(node, peers, cancel);
        return null;
    }

    /// <summary>Whether a fenced node is back, and has nothing left of the pods that now run elsewhere.</summary>
    private bool IsClean(V1Node node)
    {
        // A kubelet that finds itself fenced withdraws its promise only when those pods and their mounts are gone.
        if (!node.IsReady || FencingPromise.Of(node) is not null)
            return false;
        if (FencingMarks.FenceOf(node) == FencingMarks.SelfFenced)
            return true;

        // A node that was powered off has made no promise.
        return !_podsByNode[node.Name()].Any(pod => pod.IsTerminating);
    }

    private async Task NamePeersAsync(V1Node node, string? peers, CancellationToken cancel)
    {
        var annotations = new JsonObject { [FencingMarks.PeersAnnotation] = peers };
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["uid"] = node.Uid(), ["annotations"] = annotations },
        };
        await _context.Client.Resources<V1Node>().MergePatchAsync(null, node.Name(), patch, cancel);
        if (peers == "")
            _context.Events.Event(node, EventType.Warning, "FencingUnavailable", "The node cannot be fenced: no other worker is ready");
        else if (peers is not null && _podsByNode[node.Name()].Any(FencingMarks.IsEtcd))
            _context.Events.Event(node, EventType.Warning, "FencingBesideEtcd", BesideEtcd);
    }

    private bool IsPaused() =>
        RemediationLog.In(_remediations.Get(RemediationLog.Namespace, RemediationLog.Name)).PauseAt(_context.Time.GetUtcNow()) is not null;

    private FencingSettings Settings()
    {
        var map = _configuration.Get("kube-system", "kubeadm-config");
        if (ReferenceEquals(map, _settings.Map))
            return _settings.Value;
        try
        {
            _settings = (map, FencingSettings.In(map, problems => new FormatException(problems)) ?? new(Enabled: false));
            _settingsProblem = null;
        }
        catch (FormatException wrong)
        {
            _logger.LogError("Fencing is off: {Problem}", wrong.Message);
            _settingsProblem = wrong.Message;
            _settings = (map, new(Enabled: false));
        }
        return _settings.Value;
    }
}
