using Ballast.Admin.Rollouts;

namespace Ballast.Apply.Agent;

/// <summary>Turns the encryption of pod traffic on or off, under the change lock.</summary>
internal sealed record SwitchWireGuard(bool On) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var rollout = new WireGuardRollout(api, agent.Steps, agent.Time);
        return await agent.WithChangeLockAsync(On ? rollout.TurnOnAsync : rollout.TurnOffAsync, cancel);
    }
}
