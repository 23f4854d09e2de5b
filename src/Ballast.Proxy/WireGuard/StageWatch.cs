using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Nodes;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.WireGuard;

/// <summary>The cluster's <see cref="WireGuardStage"/>. The node keeps its own while the ConfigMap is wrong, gone or forbidden.</summary>
internal sealed class StageWatch(ApiClient client, SharedInformerFactory informers, ClusterNodes nodes, ComponentContext context)
{
    private const string Namespace = "kube-system";
    private const string Name = "kubeadm-config";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = context.Logs.CreateLogger<StageWatch>();
    private WireGuardStage? _watched;
    private WireGuardStage _atStart;

    public WireGuardStage Current => _watched ?? _atStart;

    private Informer<V1ConfigMap> Maps => informers.ForOptional<V1ConfigMap>(ListScope.One(Namespace, Name));

    /// <summary>Begins to watch; before the informers start.</summary>
    public void OnChange(Action changed) => Maps.AddHandler(added: map => Take(map, changed), updated: (_, map) => Take(map, changed));

    /// <summary>Ends when the API has answered, however long that takes: a guess would send pod traffic in the clear.</summary>
    public async Task WaitAsync(CancellationToken cancel)
    {
        await nodes.WaitForSyncAsync(cancel);
        _atStart = WireGuardStatus.Parse(nodes.Own?.GetAnnotation(WireGuardApi.StatusAnnotation)).Stage;
        var listed = Maps.WaitForSyncAsync(cancel);
        do await Task.WhenAny(listed, Task.Delay(Patience, context.Time, cancel));
        while (!Maps.HasSynced && !await TryGetAsync(cancel));
    }

    /// <summary>In a cluster that an older build has set up, nodes may get the ConfigMap, but not watch it.</summary>
    private async Task<bool> TryGetAsync(CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(5 * Patience);
        try
        {
            _atStart = WireGuardApi.StageIn((await client.Resources<V1ConfigMap>().GetAsync(Namespace, Name, deadline.Token)).Data)
                ?? _atStart;
            return true;
        }
        catch (Exception e)
            when (e is HttpOperationException or HttpRequestException or IOException or TimeoutException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            _log.LogInformation("Cannot read whether the cluster encrypts pod traffic: {Message}", e.ApiMessage);
            return e is HttpOperationException { Code: 403 or 404 };
        }
    }

    private void Take(V1ConfigMap map, Action changed)
    {
        if (WireGuardApi.StageIn(map.Data) is not { } stage)
            _log.LogWarning("The encryption of pod traffic stays as it is: {Problem}", WireGuardApi.InvalidStage);
        else if (stage != _watched)
        {
            _watched = stage;
            changed();
        }
    }
}
