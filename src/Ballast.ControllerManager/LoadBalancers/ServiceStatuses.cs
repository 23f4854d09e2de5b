using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Events;
using k8s.Models;

namespace Ballast.ControllerManager.LoadBalancers;

/// <summary>Writes an <see cref="Assignment"/> into a Service's status, and tells of it in upstream's events.</summary>
internal sealed class ServiceStatuses(ControllerContext context)
{
    private readonly Dictionary<string, List<(string Reason, string Message)>> _reported = [];

    /// <param name="service">As last seen. The write fails if it has changed since.</param>
    /// <param name="assignment">Null takes back what this controller has written, and nothing else.</param>
    /// <param name="origin">Where the addresses are from.</param>
    /// <returns>The revision of the write; null if none was needed.</returns>
    public async Task<long?> WriteAsync(V1Service service, Assignment? assignment, string origin, CancellationToken cancel)
    {
        var request = new AddressRequest(service);
        Warn(service, assignment is null ? [] : [.. Warnings(assignment, request)]);
        var wasRead = AddressRequest.ConditionOf(service);
        var read = assignment is null ? null : Condition(request, wasRead);
        var had = AssignedAddresses.OriginOf(service) is not null;
        var known = AssignedAddresses.ConditionOf(service);
        var condition = assignment is null ? null : Condition(assignment, origin, known);
        var balancer = assignment is null && !had ? service.Status?.LoadBalancer : new() { Ingress = Ingress(service, assignment, origin) };
        if (condition == known && read == wasRead && Text(balancer) == Text(service.Status?.LoadBalancer))
            return null;
        List<V1Condition> conditions =
        [
            .. (service.Status?.Conditions ?? []).Where(c => c != known && c != wasRead),
            .. new[] { condition, read }.OfType<V1Condition>(),
        ];
        var status = new V1ServiceStatus { LoadBalancer = balancer, Conditions = conditions.Count > 0 ? conditions : null };
        var written = await context.Client.Resources<V1Service>().UpdateStatusAsync(service with { Status = status }, cancel);
        if (assignment?.Addresses.Count > 0)
            context.Events.Event(service, EventType.Normal, "EnsuredLoadBalancer", $"Ensured load balancer at {condition!.Message}");
        else if (had || (known?.Status == "True" && !AssignedAddresses.Of(service).Any())) // a change of type clears the addresses
            context.Events.Event(service, EventType.Normal, "DeletedLoadBalancer", $"Deleted load balancer at {known!.Message}");
        return ResourceVersions.Parse(written.ResourceVersion());
    }

    public void ForgetAllBut(IEnumerable<V1Service> services)
    {
        foreach (var gone in _reported.Keys.Except(services.Select(service => service.Uid())).ToList())
            _reported.Remove(gone);
    }

    private static IEnumerable<(string Reason, string Message)> Warnings(Assignment assignment, AddressRequest request)
    {
        if (assignment.Obstacle is { } obstacle)
            yield return ("SyncLoadBalancerFailed", obstacle.Message);
        if (request.Deferral is { } deferral)
            yield return ("AddressKept", deferral);
        if (string.Join(", ", request.Unsupported) is { Length: > 0 } keys)
            yield return ("UnsupportedAnnotation", $"Ballast's load balancer does not support {keys}: remove that");
    }

    private void Warn(V1Service service, List<(string Reason, string Message)> warnings)
    {
        foreach (var (reason, message) in warnings.Except(_reported.GetValueOrDefault(service.Uid()) ?? []))
            context.Events.Event(service, EventType.Warning, reason, message);
        _reported[service.Uid()] = warnings;
    }

    private V1Condition Condition(AddressRequest request, V1Condition? known) =>
        request.Deferral is { } deferral
            ? Condition(AddressRequest.Condition, "False", "AddressKept", deferral, known)
            : Condition(AddressRequest.Condition, "True", "Read", "The address follows the spec and the annotations", known);

    private V1Condition Condition(Assignment assignment, string origin, V1Condition? known)
    {
        var (status, reason, message) = assignment is { Addresses: [], Obstacle: { } obstacle }
            ? ("False", obstacle.Reason, obstacle.Message)
            : ("True", origin, AssignedAddresses.Message(assignment.Addresses.Select(address => $"{address}")));
        return Condition(AssignedAddresses.Condition, status, reason, message, known);
    }

    private V1Condition Condition(string type, string status, string reason, string message, V1Condition? known) =>
        new()
        {
            Type = type,
            Status = status,
            Reason = reason,
            Message = message,
            LastTransitionTime = known?.Status == status ? known.LastTransitionTime : context.Now,
        };

    /// <summary>
    /// The nodes' addresses have the mode Proxy, so that no node intercepts what is sent to another. They list their ports, as does
    /// an address that may be shared: a Service that changes its ports must not take another's.
    /// </summary>
    private static List<V1LoadBalancerIngress>? Ingress(V1Service service, Assignment? assignment, string origin) =>
        assignment is not { Addresses.Count: > 0 }
            ? null
            :
            [
                .. assignment.Addresses.Select(address =>
                    origin == AssignedAddresses.FromPool && !new AddressRequest(service).IsOpenToSharing
                        ? new V1LoadBalancerIngress { Ip = $"{address}", IpMode = "VIP" }
                        : new()
                        {
                            Ip = $"{address}",
                            IpMode = origin == AssignedAddresses.FromPool ? "VIP" : "Proxy",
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

    private static string Text(V1LoadBalancerStatus? status) => JsonCodec.Api.Serialize(status?.Ingress ?? []);
}
