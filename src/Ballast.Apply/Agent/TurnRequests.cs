using Ballast.Admin.Rollouts;

namespace Ballast.Apply.Agent;

/// <summary>
/// A control plane watches a host's turn, because a worker may see only its own pods. It holds no lock meanwhile: storage may take an hour
/// to heal.
/// </summary>
internal sealed record BeginTurn(string Node, TurnOptions Options, bool IsCanary, bool RestartsKubelet) : Request<TurnBaseline>
{
    internal override TimeSpan Waits => Options.Longest;

    internal override bool WaitsForOthers => false;

    protected override async Task<TurnBaseline> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        return await new TurnWatch(api, Node, Options, agent.Steps, agent.Time).BeginAsync(IsCanary, RestartsKubelet, cancel);
    }
}

/// <summary>It answers how the host was hurt; empty if it was not.</summary>
internal sealed record WatchTurn(string Node, TurnOptions Options, TurnBaseline Before, TimeSpan Period) : Request<string>
{
    internal override TimeSpan Waits => Options.Longest;

    internal override bool WaitsForOthers => false;

    protected override async Task<string> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        return await new TurnWatch(api, Node, Options, agent.Steps, agent.Time).FindHarmAsync(Before, Period, cancel) ?? "";
    }
}
