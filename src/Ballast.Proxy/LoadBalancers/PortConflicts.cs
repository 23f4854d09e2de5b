using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Services;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.LoadBalancers;

/// <summary>
/// A rule for a Service at this node's address would take the clients of a process that listens there. The process keeps its port, and the
/// Service gets an event. For one caller at a time.
/// </summary>
internal sealed class PortConflicts(string node, ServiceCatalog catalog, NetworkTools tools, IEventRecorder events, ILogger log)
{
    private readonly Dictionary<ObjectKey, string> _reported = [];

    /// <summary>Null if they are not needed, or not known. No port is taken then.</summary>
    public Listeners? Listeners { get; private set; }

    /// <summary>Asks the kernel again if such a Service has changed, and once a period.</summary>
    public async Task LookAsync(ICollection<ObjectKey> changed, bool isDue, CancellationToken cancel)
    {
        var services = catalog.WithAddresses(AssignedAddresses.OfNodes);
        try
        {
            if (services.Count == 0)
                Listeners = null;
            else if (isDue || Listeners is null || services.Select(ObjectKey.Of).Intersect(changed).Any())
                Listeners = await Listeners.ReadAsync(tools, cancel);
        }
        catch (KernelException failure)
        {
            // The rules of all other Services must not wait for this.
            log.LogError("Cannot tell which ports are free for Services of type LoadBalancer: {Message}", failure.Message);
        }
    }

    public void Report(V1Service service, IReadOnlyList<Destination> conflicts)
    {
        var key = ObjectKey.Of(service);
        var ports = string.Join(", ", conflicts.Select(port => $"{port.Port}/{port.Protocol.ToUpperInvariant()}").Distinct());
        if (ports.Length == 0)
            Forget(key);
        else if (_reported.GetValueOrDefault(key) != ports)
        {
            _reported[key] = ports;
            events.Event(
                service,
                EventType.Warning,
                "PortInUse",
                $"Node {node} does not serve port {ports}: a process there listens on it"
            );
        }
    }

    public void Forget(ObjectKey service) => _reported.Remove(service);
}
