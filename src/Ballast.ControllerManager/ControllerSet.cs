using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Commands;
using Ballast.ControllerManager.Credentials;
using Ballast.ControllerManager.Options;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ControllerManager;

/// <summary>Controllers with their clients and informers: the work of a leader, or of a test cluster, which elects none.</summary>
public sealed class ControllerSet(
    IReadOnlyList<ControllerDescriptor> descriptors,
    ControllerManagerOptions options,
    string kubeconfig,
    ComponentContext context
)
{
    private readonly ILogger _logger = context.Logs.CreateLogger<ControllerManager>();
    private SharedInformerFactory? _informers;
    private ControllerMetrics? _metrics;

    /// <summary>Each controller acts as its own ServiceAccount, and not with the kubeconfig's credentials.</summary>
    public bool UsesServiceAccounts { get; init; } = true;

    public WriteFence? Fence { get; init; }

    /// <summary>Their metrics are in the default registry, which keeps their caches alive for as long as the process lives.</summary>
    public bool IsScraped { get; init; } = true;

    /// <summary>
    /// Keeps the controllers' caches filled until cancelled, and writes nothing. <see cref="RunAsync"/> then goes on from those, and finds
    /// the code that creates controllers and decodes objects compiled.
    /// </summary>
    public async Task StandByAsync(CancellationToken cancel)
    {
        using var client = ClientFactory.Create(kubeconfig, ControllerDescriptor.Manager, Fence);
        var wanted = NewInformers(client);
        await WithControllersAsync(client, wanted, new(registry: null), _ => Task.CompletedTask);
        // The nodes' Leases are few bytes to list, and many changes to follow.
        _informers = wanted.WithoutHandlers(kind => kind != typeof(V1Lease));
        _informers.Start(cancel);
        try
        {
            await _informers.WaitForSyncAsync(cancel);
            _logger.LogInformation("Caches are synced; standing by");
        }
        finally
        {
            await _informers.Completion;
        }
    }

    /// <summary>
    /// Runs every controller until cancelled; when it returns, none acts any more. The next call keeps the caches, but has new controllers:
    /// the old ones would take the time in between for missed heartbeats.
    /// </summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var client = ClientFactory.Create(kubeconfig, ControllerDescriptor.Manager, Fence);
        var informers = _informers = _informers?.Successor(client) ?? NewInformers(client);
        var metrics = _metrics ??= new(IsScraped ? Metrics.DefaultRegistry : null);
        await WithControllersAsync(client, informers, metrics, all => ControllerManager.RunAsync(all, informers, _logger, cancel));
    }

    private SharedInformerFactory NewInformers(ApiClient client) =>
        new(client, context.Time, context.Logs) { Version = options.Gates.Version };

    /// <summary>Creating the controllers asks <paramref name="informers"/> for what they need, and sends no request.</summary>
    private async Task WithControllersAsync(
        ApiClient client,
        SharedInformerFactory informers,
        ControllerMetrics metrics,
        Func<IReadOnlyList<(string Name, Func<CancellationToken, Task> RunAsync)>, Task> use
    )
    {
        using var clients = new ControllerClients(client, kubeconfig, UsesServiceAccounts, Fence, context.Time)
        {
            IsReplaced = token => options.Tokens.Signer?.Replaces(token) == true,
            NewLimit = () => options.ApiQps > 0 ? new(options.ApiQps, options.ApiBurst, context.Time) : null,
        };
        using var kubelets = new KubeletClient(kubeconfig, context.Time);
        DrillMetrics.Expose(informers, metrics);
        RemediationMetrics.Expose(informers, metrics, context.Time);
        var discovery = new ResourceDiscovery(client, context.Time);
        var recorders = new List<EventRecorder>();
        var controllers = new List<(string, Func<CancellationToken, Task>)>();
        foreach (var descriptor in descriptors)
        {
            var own = clients.For(descriptor.Identity);
            var recorder = new EventRecorder(
                own,
                descriptor.EventSource ?? descriptor.Identity,
                "",
                context.Time,
                context.Logs.CreateLogger<EventRecorder>()
            );
            recorders.Add(recorder);
            var its = new ControllerContext(own, informers, recorder, context.Time, context.Logs, options)
            {
                Metrics = metrics,
                Discovery = discovery,
                Nodes = new(client, kubelets, new RemediationGate(client, recorder, context.Time), kubeconfig),
            };
            if (descriptor.Create(its) is { } controller)
                controllers.Add((descriptor.Name, controller.RunAsync));
            else
                _logger.LogInformation("Skipping controller {Controller}: nothing to do", descriptor.Name);
        }
        try
        {
            await use(controllers);
        }
        finally
        {
            await Task.WhenAll(recorders.Select(r => r.DisposeAsync().AsTask()));
        }
    }
}
