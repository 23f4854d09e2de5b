using System.Net;
using System.Threading.Channels;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.VirtualAddresses;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.LoadBalancers;

/// <summary>
/// Competes with the other nodes for the Services' addresses from the pool, as control planes do for their virtual address. The nodes
/// settle that among themselves on the link, so an address also moves while the control plane is away.
/// </summary>
internal sealed class PoolAddresses(Candidacies candidacies, Func<IPAddress, LinuxInterface?> open, ComponentContext context)
{
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly Dictionary<IPAddress, (CancellationTokenSource Stop, Task Run)> _running = [];
    private readonly ILogger _log = context.Logs.CreateLogger<PoolAddresses>();
    private volatile Dictionary<IPAddress, bool> _wanted = [];

    /// <summary>To be called when the rules are in the kernel. A node without them, as after a reboot, must attract no traffic.</summary>
    public void Refresh() => _changes.Writer.TryWrite(true);

    /// <summary>Runs until cancelled, then hands all addresses on.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (await _changes.Reader.ReadAsync(cancel))
            {
                _wanted = candidacies.List();
                await StopAsync([.. _running.Keys.Where(address => !_wanted.ContainsKey(address) || _running[address].Run.IsFaulted)]);
                foreach (var address in _wanted.Keys.Except(_running.Keys).ToList())
                    Start(address);
            }
        }
        finally
        {
            await StopAsync([.. _running.Keys]);
        }
    }

    private void Start(IPAddress address)
    {
        var stop = new CancellationTokenSource();
        var candidate = new AddressCandidate(address, () => open(address), () => _wanted.GetValueOrDefault(address), context.Time, _log);
        _running[address] = (stop, Task.Run(() => candidate.RunAsync(stop.Token), CancellationToken.None));
    }

    private Task StopAsync(IReadOnlyList<IPAddress> addresses) =>
        Task.WhenAll(
            addresses.Select(async address =>
            {
                _running.Remove(address, out var running);
                using var stop = running.Stop;
                await stop.CancelAsync();
                await running.Run;
            })
        );
}
