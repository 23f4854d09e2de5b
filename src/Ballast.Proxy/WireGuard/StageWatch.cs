using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Nodes;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.WireGuard;

/// <summary>
/// The cluster's <see cref="WireGuardStage"/>. The node keeps its own while the ConfigMap is wrong, gone or forbidden, or lacks the key.
/// </summary>
internal sealed class StageWatch
{
    private const string Namespace = "kube-system";
    private const string Name = "kubeadm-config";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly ApiClient _client;
    private readonly SharedInformerFactory _informers;
    private readonly ClusterNodes _nodes;
    private readonly TimeProvider _time;
    private readonly ILogger _log;

    /// <summary>For a restart. The Node has the stage too, but a restore takes that back together with the ConfigMap.</summary>
    private readonly StateFile<SavedStage>? _file;

    private WireGuardStage? _named;
    private WireGuardStage _atStart;
    private WireGuardStage _saved;
    private bool _lacksKey;

    public StageWatch(ProxyOptions options, ApiClient client, SharedInformerFactory informers, ClusterNodes nodes, ComponentContext context)
    {
        _client = client;
        _informers = informers;
        _nodes = nodes;
        _time = context.Time;
        _log = context.Logs.CreateLogger<StageWatch>();
        if (options.ProbeStateFile is { } beside)
            _file = new(WireGuardApi.StageFileBeside(beside), _log);
    }

    public WireGuardStage Current
    {
        get
        {
            var stage = _named ?? _atStart;
            // The apply of 0.12.0 removes the key to go from Accept to Off. Nothing is encrypted by then.
            return _lacksKey && stage == WireGuardStage.Accept ? WireGuardStage.Off : stage;
        }
    }

    private Informer<V1ConfigMap> Maps => _informers.ForOptional<V1ConfigMap>(ListScope.One(Namespace, Name));

    /// <summary>Begins to watch; before the informers start.</summary>
    public void OnChange(Action changed)
    {
        Maps.AddHandler(added: Follow, updated: (_, map) => Follow(map));

        void Follow(V1ConfigMap map)
        {
            var before = Current;
            Take(map);
            if (Current != before)
                changed();
        }
    }

    /// <summary>Ends when the API has answered, however long that takes: a guess would send pod traffic in the clear.</summary>
    public async Task WaitAsync(CancellationToken cancel)
    {
        await _nodes.WaitForSyncAsync(cancel);
        _saved = _file?.Read()?.Stage ?? WireGuardStage.Off;
        var reported = WireGuardStatus.Parse(_nodes.Own?.GetAnnotation(WireGuardApi.StatusAnnotation)).Stage;
        _atStart = reported == WireGuardStage.Off ? _saved : reported;
        var listed = Maps.WaitForSyncAsync(cancel);
        do await Task.WhenAny(listed, Task.Delay(Patience, _time, cancel));
        while (!Maps.HasSynced && !await TryGetAsync(cancel));
    }

    /// <summary>Remembers the stage that the node has taken. One that has never encrypted writes nothing.</summary>
    public async Task SaveAsync(WireGuardStage stage, CancellationToken cancel)
    {
        if (_file is null || stage == _saved)
            return;
        await _file.WriteAsync(new(stage), cancel);
        _saved = stage;
    }

    /// <summary>In a cluster that an older build has set up, nodes may get the ConfigMap, but not watch it.</summary>
    private async Task<bool> TryGetAsync(CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(5 * Patience);
        try
        {
            var map = await _client.Resources<V1ConfigMap>().GetAsync(Namespace, Name, deadline.Token);
            _atStart = WireGuardApi.StageIn(map.Data) ?? _atStart;
            return true;
        }
        catch (Exception e) when (e.IsApiFailure || e is OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            _log.LogInformation("Cannot read whether the cluster encrypts pod traffic: {Message}", e.ApiMessage);
            return e is HttpOperationException { Code: 403 or 404 };
        }
    }

    private void Take(V1ConfigMap map)
    {
        _lacksKey = !WireGuardApi.HasKey(map.Data);
        if (WireGuardApi.StageIn(map.Data) is { } stage)
            _named = stage;
        else if (!_lacksKey || Current != WireGuardStage.Off)
            _log.LogWarning("The encryption of pod traffic stays as it is: {Problem}", WireGuardApi.InvalidStage);
    }

    internal sealed record SavedStage(WireGuardStage Stage);
}
