using Ballast.Admin.Rollouts;

namespace Ballast.Apply.Agent;

/// <summary>A control plane makes the checks of a node's <see cref="HostTurn"/>, because a worker may see only its own pods.</summary>
/// <remarks>It answers false for a node that needs repair, which no check holds up.</remarks>
internal sealed record CheckTurn(string Node, TurnOptions Options) : Request<bool>
{
    internal override TimeSpan Waits => Options.Longest;

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        return await new HostTurn(api, Node, Options, agent.Steps, agent.Time).CheckAsync(cancel);
    }
}
