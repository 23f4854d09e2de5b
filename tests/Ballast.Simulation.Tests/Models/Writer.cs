using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models;

/// <summary>A client that begins a write twice a second, through its host's balancer, whether or not the last one has ended.</summary>
internal sealed class Writer
{
    public const double Period = 0.5;

    private const int Keys = 8;

    private readonly World _world;
    private double _succeededAt;
    private int _writes;

    public Writer(Host host)
    {
        _world = host.World;
        host.AddService("writer", process =>
        {
            var channel = BalancerModel.Through(process);
            process.Every(Period, () => _ = WriteAsync(process, channel));
        });
    }

    /// <summary>The server of the last write that has succeeded.</summary>
    public Process? Server { get; private set; }

    /// <summary>For how long no write has succeeded, beyond the pause between two.</summary>
    public double Stall => _world.Now - _succeededAt - Period;

    public string? Problem => Stall > Period ? "no write succeeds" : null;

    private async Task WriteAsync(Process process, Channel channel)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30), process);
        var key = $"{process.Host}/{_writes++ % Keys}";
        var write = SendAsync();
        await ((Task)write).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // One that fails shows as a stall.
        if (write.IsCompletedSuccessfully)
            (Server, _succeededAt) = (write.Result, _world.Now);

        async Task<Process> SendAsync()
        {
            var connection = await channel.OpenAsync(limit.Token);
            return await connection.CallAsync(
                async token =>
                {
                    await ((ApiServerModel)connection.Server.Listener!).Storage.WriteAsync(key, () => { }, token);
                    return connection.Server;
                },
                limit.Token
            );
        }
    }
}
