using System.Net;
using System.Net.NetworkInformation;
using System.Threading.Channels;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Services;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.LoadBalancers;

/// <summary>
/// Competes with the other nodes for the Services' addresses from the pool, as control planes do for their virtual address. The nodes
/// settle that among themselves on the link, so an address also moves while the control plane is away. With BGP, each of
/// them announces an address that is on none of its links.
/// </summary>
internal sealed class PoolAddresses(
    Candidacies candidacies,
    NodeFitness node,
    TimeSpan gracePeriod,
    NetworkTools tools,
    ComponentContext context
)
{
    /// <summary>Nodes notice a fault that all of them have, and its end, a few looks apart.</summary>
    private static readonly TimeSpan SharedFaultsShow = TimeSpan.FromSeconds(5);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly Dictionary<IPAddress, (CancellationTokenSource Stop, Task Run)> _running = [];
    private readonly ILogger _log = context.Logs.CreateLogger<PoolAddresses>();
    private readonly AddressElector _elector = new(context.Time, context.Logs.CreateLogger<AddressElector>())
    {
        Enter = tools.Enter,
        GracePeriod = gracePeriod,
    };
    private readonly UplinkCheck _uplink = UplinkCheck.OfThisHost(context.Time);
    private readonly EndpointDepartures _departures = new(context.Time);
    private volatile Dictionary<IPAddress, Fitness> _wanted = [];
    private volatile bool _isEnding;

    public IReadOnlyList<AddressReport> Reports() => [.. _elector.Reports().Select(report => report with { Obstacle = node.Obstacle })];

    /// <summary>To be called when the rules are in the kernel. A node without them, as after a reboot, must attract no traffic.</summary>
    public void Refresh() => _changes.Writer.TryWrite(true);

    /// <summary>Runs until cancelled, and leaves the addresses that it holds to the next process.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            for (var isFirst = true; await _changes.Reader.ReadAsync(cancel); isFirst = false)
            {
                _wanted = candidacies.List();
                _departures.Observe(_wanted.Keys, candidacies.Endpoints());
                if (isFirst)
                    Drop(candidacies.All().Except(_wanted.Keys), tools, _log);
                await StopAsync([.. _running.Keys.Where(address => !_wanted.ContainsKey(address) || _running[address].Run.IsFaulted)]);
                foreach (var address in _wanted.Keys.Except(_running.Keys).ToList())
                    Start(address);
            }
        }
        finally
        {
            _isEnding = true;
            await StopAsync([.. _running.Keys]);
        }
    }

    /// <summary>Removes the addresses that the last process left. Only its rules tell which they are, so this must come first.</summary>
    public static async Task CleanUpAsync(NetworkTools tools, ILogger log, CancellationToken cancel)
    {
        var sets = await tools.RunAsync(["nft", "--terse", "list", "sets"], cancel);
        foreach (var family in IPFamily.Both.Where(ip => sets.Contains($"table {ip} {ServiceRules.Table} {{", StringComparison.Ordinal)))
        {
            try
            {
                var set = await tools.RunAsync(["nft", "list", "set", $"{family}", ServiceRules.Table, "pool-ips"], cancel);
                var addresses = Parsed.Addresses(set.Split([' ', ',', '\t', '\n']));
                Drop(addresses, tools, log);
            }
            catch (KernelException none) when (none.Message.Contains("No such file", StringComparison.Ordinal))
            {
                // The table is of a release without a pool, or upstream's.
            }
        }
    }

    private static void Drop(IEnumerable<IPAddress> addresses, NetworkTools tools, ILogger log)
    {
        foreach (var address in addresses)
        {
            try
            {
                tools.Enter(() => VirtualAddress.OnThisHost(address)?.Remove());
                using var route = tools.Inside(() => RoutedAddress.For(address));
                route?.Remove();
            }
            catch (Exception refused) when (refused is UsageException or NetworkInformationException)
            {
                log.LogWarning("If {Address} is still on this node, it stays until it expires: {Reason}", address, refused.Message);
            }
        }
    }

    private void Start(IPAddress address)
    {
        var stop = new CancellationTokenSource();
        var candidacy = new Candidacy(() => FitnessFor(address))
        {
            UnfitGrace = SharedFaultsShow,
            Grace = new(() => _isEnding, () => candidacies.SomeNodeHangs) { SinceEndpointLeft = () => _departures.Since(address) },
        };
        var candidate = new AddressCandidate(
            address,
            () => tools.Inside(() => VirtualAddress.OnThisHost(address)),
            candidacy,
            _elector,
            context.Time,
            _log
        )
        {
            OpenRoute = () => tools.Inside(() => RoutedAddress.For(address)),
            PrefersRoute = () =>
                candidacy.Fitness() is not Fitness.None and var fitness ? fitness == Fitness.Fit && !_uplink.LosesLargePackets() : null,
        };
        _running[address] = (stop, Task.Run(() => candidate.RunAsync(stop.Token), CancellationToken.None));
    }

    /// <summary>A broken node is still better than none: it may be wrong, and all may be broken.</summary>
    private Fitness FitnessFor(IPAddress address) =>
        _wanted.GetValueOrDefault(address) is var wanted && wanted > Fitness.Unfit && node.Obstacle is not null ? Fitness.Unfit : wanted;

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
