using Ballast.Admin.Configuration;
using Ballast.Apply.AddOns;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Apply.Agent;

/// <summary>Waits until the ingress is rolled out and has an address.</summary>
internal sealed record AwaitIngress(TimeSpan Timeout) : Request<IngressState>
{
    public static TimeSpan UntilReady => TimeSpan.FromMinutes(2);

    protected override async Task<IngressState> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var poll = new Poll(TimeSpan.FromSeconds(1), Timeout, agent.Time);
        return await poll.ReadUntilAsync(() => ReadAsync(api, cancel), state => state.Problem is null, cancel);
    }

    private static async Task<IngressState> ReadAsync(ApiClient api, CancellationToken cancel)
    {
        var service = await api.Resources<V1Service>().GetAsync(IngressSettings.Namespace, IngressSettings.Name, cancel);
        var deployment = await api.Resources<V1Deployment>().GetAsync(IngressSettings.Namespace, IngressSettings.Name, cancel);
        string[] addresses = [.. (service.Status?.LoadBalancer?.Ingress ?? []).Select(address => address.Ip ?? address.Hostname)];
        var status = deployment.Status ?? new();
        var wanted = deployment.Spec.Replicas;
        if (
            status.ObservedGeneration != deployment.Generation()
            || status.Replicas != wanted
            || status.UpdatedReplicas != wanted
            || status.AvailableReplicas != wanted
        )
        {
            var pods = new ListScope(IngressSettings.Namespace, $"{IngressManifest.Label}={IngressSettings.Name}");
            var reason = await new PodReasons(api).FindAsync(IngressSettings.Name, pods, cancel);
            return new(
                addresses,
                $"the ingress is not rolled out: {reason ?? $"{status.AvailableReplicas ?? 0} of {wanted} replicas are ready"}"
            );
        }
        var why = service.Status?.Conditions?.FirstOrDefault(condition => condition.Status == "False")?.Message;
        return new(
            addresses,
            addresses.Length > 0 ? null : $"the ingress has no address: {why ?? "nothing serves Services of type LoadBalancer"}"
        );
    }
}

/// <param name="Problem">Null if it is ready.</param>
internal sealed record IngressState(IReadOnlyList<string> Addresses, string? Problem);
