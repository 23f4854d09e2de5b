using Ballast.Client;
using Ballast.Client.Events;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.LoadBalancers;

/// <summary>Writes an <see cref="Assignment"/> into a Service's status, and tells of it in upstream's events.</summary>
internal sealed class ServiceStatuses(ControllerContext context)
{
    private readonly Dictionary<string, Obstacle> _reported = [];

    /// <param name="service">As last seen. The write fails if it has changed since.</param>
    /// <param name="assignment">Null takes back what this controller has written, and nothing else.</param>
    /// <param name="origin">Where the addresses are from.</param>
    /// <returns>The revision of the write; null if none was needed.</returns>
    public async Task<long?> WriteAsync(V1Service service, Assignment? assignment, string origin, CancellationToken cancel)
    {
        Warn(service, assignment?.Obstacle);
        var (had, known) = (AssignedAddresses.OriginOf(service) is not null, AssignedAddresses.ConditionOf(service));
        var condition = assignment is null ? null : Condition(assignment, origin, known);
        var balancer = assignment is null && !had ? service.Status?.LoadBalancer : new() { Ingress = Ingress(service, assignment, origin) };
        if (condition == known && Text(balancer) == Text(service.Status?.LoadBalancer))
            return null;
        List<V1Condition> conditions =
        [
            .. (service.Status?.Conditions ?? []).Where(c => c != known),
            .. new[] { condition }.OfType<V1Condition>(),
        ];
        var status = new V1ServiceStatus { LoadBalancer = balancer, Conditions = conditions.Count > 0 ? conditions : null };
        var written = await context.Client.Resources<V1Service>().UpdateStatusAsync(service with { Status = status }, cancel);
        if (assignment?.Addresses.Count > 0)
            context.Events.Event(service, EventType.Normal, "EnsuredLoadBalancer", $"Ensured load balancer at {condition!.Message}");
        else if (had)
            context.Events.Event(service, EventType.Normal, "DeletedLoadBalancer", $"Deleted load balancer at {known!.Message}");
        return ResourceVersions.Parse(written.ResourceVersion());
    }

    public void ForgetAllBut(IEnumerable<V1Service> services)
    {
        foreach (var gone in _reported.Keys.Except(services.Select(service => service.Uid())).ToList())
            _reported.Remove(gone);
    }

    private void Warn(V1Service service, Obstacle? obstacle)
    {
        if (obstacle is null)
            _reported.Remove(service.Uid());
        else if (_reported.GetValueOrDefault(service.Uid()) != obstacle)
            context.Events.Event(service, EventType.Warning, "SyncLoadBalancerFailed", (_reported[service.Uid()] = obstacle).Message);
    }

    private V1Condition Condition(Assignment assignment, string origin, V1Condition? known)
    {
        var (status, reason, message) = assignment is { Addresses: [], Obstacle: { } obstacle }
            ? ("False", obstacle.Reason, obstacle.Message)
            : ("True", origin, AssignedAddresses.Message(assignment.Addresses.Select(address => $"{address}")));
        return new()
        {
            Type = AssignedAddresses.Condition,
            Status = status,
            Reason = reason,
            Message = message,
            LastTransitionTime = known?.Status == status ? known.LastTransitionTime : context.Now,
        };
    }

    /// <summary>
    /// The nodes' addresses have the mode Proxy, so that no node intercepts what is sent to another. They list their ports.
    /// </summary>
    private static List<V1LoadBalancerIngress>? Ingress(V1Service service, Assignment? assignment, string origin) =>
        assignment is not { Addresses.Count: > 0 }
            ? null
            :
            [
                .. assignment.Addresses.Select(address =>
                    origin == AssignedAddresses.FromPool
                        ? new V1LoadBalancerIngress { Ip = $"{address}", IpMode = "VIP" }
                        : new()
                        {
                            Ip = $"{address}",
                            IpMode = "Proxy",
                            Ports =
                            [
                                .. (service.Spec.Ports ?? []).Select(p => new V1PortStatus
                                {
                                    Port = p.Port,
                                    Protocol = p.Protocol ?? "TCP",
                                }),
                            ],
                        }
                ),
            ];

    private static string Text(V1LoadBalancerStatus? status) => KubernetesJson.Serialize(status?.Ingress ?? []);
}
