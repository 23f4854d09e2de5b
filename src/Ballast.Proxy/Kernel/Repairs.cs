using Ballast.Client.Events;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Kernel;

/// <summary>Paces the parts that watch what they have set up, and tells the administrator what they had to put back.</summary>
internal sealed class Repairs(string node, IEventRecorder events, ComponentContext context)
{
    /// <summary>What keeps failing is tried again after this many looks.</summary>
    public const int LooksPerRetry = 10;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = context.Logs.CreateLogger<Repairs>();

    /// <summary>Looks once a second. A look that keeps failing is logged once, and repeated less often.</summary>
    /// <param name="what">For the log: "the pod routes".</param>
    /// <param name="look">Must be cheap while nothing has changed.</param>
    /// <param name="cancel">Ends the loop.</param>
    public async Task WatchAsync(string what, Func<CancellationToken, Task> look, CancellationToken cancel)
    {
        for (var hasFailed = false; ; await Ticker.NextAsync(Period, context.Time, cancel))
        {
            try
            {
                await look(cancel);
                hasFailed = false;
            }
            catch (KernelException failure)
            {
                if (!hasFailed)
                    _log.LogWarning("Cannot look after {What}: {Message}", what, failure.Message);
                else
                    await Task.Delay(Period * LooksPerRetry, context.Time, cancel);
                hasFailed = true;
            }
        }
    }

    /// <param name="kind">The label of the metric.</param>
    /// <param name="message">What was wrong, and what was done.</param>
    public void Report(string kind, string message)
    {
        _log.LogWarning("{Repair}", message);
        ProxyMetrics.Repairs.WithLabels(kind).Inc();
        // The name as UID, as the kubelet has it: "kubectl describe node" looks for that.
        var about = new V1ObjectReference
        {
            ApiVersion = "v1",
            Kind = "Node",
            Name = node,
            Uid = node,
        };
        events.Event(about, EventType.Warning, "NetworkRepaired", message);
    }
}
