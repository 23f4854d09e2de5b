using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Microsoft.Extensions.Logging;

namespace Ballast.Scheduler;

/// <summary>The scheduler of a test cluster: the default profile, without an election and without a port.</summary>
public static class EmbeddedScheduler
{
    public static async Task RunAsync(string kubeconfig, FeatureGates gates, ComponentContext context, CancellationToken cancel)
    {
        using var client = ClientFactory.Create(kubeconfig, "kube-scheduler");
        await using var events = new EventRecorder(
            client,
            "default-scheduler",
            "",
            context.Time,
            context.Logs.CreateLogger<EventRecorder>()
        );
        using var scheduler = new KubeScheduler(new(), client, events, Random.Shared, context.Time, context.Logs, gates, isScraped: false);
        await scheduler.StartAsync(cancel);
        await scheduler.LeadAsync(cancel);
    }
}
