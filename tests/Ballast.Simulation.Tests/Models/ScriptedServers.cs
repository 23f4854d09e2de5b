using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models;

/// <summary>An API server that answers a balancer as a test says. Times are in seconds.</summary>
internal sealed class ScriptedServer
{
    public const double Never = 1000;
    public const double Prompt = 0.01;

    public Func<double> CheckTakes { get; set; } = () => Prompt;

    /// <summary>Why it is not ready. It may throw.</summary>
    public Func<string?> Says { get; set; } = () => null;

    public double PingTakes { get; set; } = Prompt;

    public Func<TcpInfo?> Tcp { get; set; } = () => default(TcpInfo);

    public bool SendsHeartbeats { get; set; }

    public int Requests { get; set; }

    public bool KnowsOfEjection { get; set; }
}

internal sealed class ScriptedServers(Process process, IReadOnlyDictionary<string, ScriptedServer> byHost) : IHealthProbe
{
    public bool SharesConnection => true;

    public async ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel)
    {
        await process.DelayAsync(Ask(address).CheckTakes(), cancel);
        return byHost[address.Host].Says();
    }

    public async Task ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel)
    {
        for (var server = Ask(address); server.SendsHeartbeats; heartbeat(HeartbeatApi.Prompt))
            await process.DelayAsync(period.TotalSeconds, cancel);
    }

    public Task PingAsync(BackendAddress address, CancellationToken cancel) => process.DelayAsync(Ask(address).PingTakes, cancel);

    public Task ReportEjectionAsync(BackendAddress address, CancellationToken cancel) =>
        Task.FromResult(Ask(address).KnowsOfEjection = true);

    public TcpInfo? TcpInfoOf(BackendAddress address) => byHost[address.Host].Tcp();

    private ScriptedServer Ask(BackendAddress address)
    {
        byHost[address.Host].Requests++;
        return byHost[address.Host];
    }
}
