using Ballast.Admin.Hosts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Agent;

/// <summary>For a monitor.</summary>
/// <param name="Duration">Null to end the silences.</param>
internal sealed record SilenceHost(SilencedHost Host, TimeSpan? Duration) : Request<bool>
{
    internal override bool WaitsForOthers => false;

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var silences = new HostSilences(agent.Paths, HostIdentity.Read(agent.Paths).Address, agent.Time);
        await (Duration is { } duration ? silences.BeginAsync(Host, duration, cancel) : silences.EndAsync(Host, cancel));
        return true;
    }
}
