using Ballast.Simulation.Tests.Models.Addresses;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>
/// The 4,096 states of the one-way links among four hosts, judged by a client's session. They include each host deaf or mute. The standbys
/// are alike, so each place of the holder among the MAC addresses stands for all orders of those.
/// </summary>
public sealed class LinkStateTests
{
    private const int States = 1 << 12;

    private static readonly (int From, int To)[] Links =
    [
        .. from one in Enumerable.Range(0, 4) from other in Enumerable.Range(0, 4) where one != other select (one, other),
    ];

    /// <summary>Each host deaf, mute or both, each pair cut, and a sample of the rest.</summary>
    private static IEnumerable<int> Some =>
        Enumerable
            .Range(0, 4)
            .SelectMany(host => new[] { Cut(l => l.To == host), Cut(l => l.From == host), Cut(l => l.From == host || l.To == host) })
            .Union(Links.Select(pair => Cut(l => l == pair || l == (pair.To, pair.From))))
            .Union(Enumerable.Range(0, States).Where(state => state % 41 == 0));

    /// <param name="candidates">With three, the fourth host is the clients' router. With four, that is a fifth, which reaches all.</param>
    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Clients_stay_or_move_once_in_some_states(int candidates) => AssertNone(await ViolationsAsync(candidates, Some));

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Clients_stay_or_move_once_in_all_states(int candidates) =>
        AssertNone(await ViolationsAsync(candidates, Enumerable.Range(0, States)));

    /// <param name="ports">A bit for each host whose port filters.</param>
    /// <param name="legacy">The host that runs 0.10.0.</param>
    [Theory]
    [InlineData(0b111, null)]
    [InlineData(0b001, null)]
    [InlineData(0b110, null)]
    [InlineData(0b111, 1)]
    public async Task Whatever_kinds_of_packets_are_dropped_one_holder_stays_and_is_replaced_when_it_dies(int ports, int? legacy)
    {
        var networks =
            from kinds in Enumerable.Range(0, (int)PacketKinds.All + 1)
            from pool in Enumerable.Range(0, 2)
            from first in (int[])[0, 2]
            select new Filter((PacketKinds)kinds, ports, pool, first, legacy);
        List<string> violations = [];
        foreach (var (seed, filter) in networks.Index())
        {
            using var world = new World(seed) { Drift = 0.01 };
            if (await PlayAsync(world, filter) is { } violation)
                violations.Add($"{filter}: {violation}\n{string.Join('\n', world.Trace.Last.TakeLast(8))}");
        }
        AssertNone(violations);
    }

    [Fact]
    public async Task The_election_of_0_10_0_fails_in_all_three_ways()
    {
        var violations = await ViolationsAsync(3, Some, isLegacy: true);

        foreach (var kind in new[] { "a majority hears", "moves", "after the fault" })
            Assert.Contains(violations, violation => violation.Contains(kind, StringComparison.Ordinal));
    }

    private static int Cut(Func<(int From, int To), bool> isCut) => Links.Select((link, bit) => isCut(link) ? 1 << bit : 0).Sum();

    private static void AssertNone(List<string> violations) =>
        Assert.True(violations.Count == 0, $"{violations.Count} violations:\n{string.Join('\n', violations.Take(12))}");

    private static async Task<List<string>> ViolationsAsync(int candidates, IEnumerable<int> states, bool isLegacy = false)
    {
        List<string> violations = [];
        foreach (var (state, holder) in states.SelectMany(state => Enumerable.Range(0, candidates).Select(holder => (state, holder))))
        {
            using var world = new World(seed: 4 * state + holder) { Drift = 0.01 };
            var cuts = Links.Where((_, bit) => (state >> bit & 1) == 1).ToList();
            if (await PlayAsync(world, candidates, holder, cuts, isLegacy) is { } violation)
                violations.Add(
                    $"holder {holder}, cut {string.Join(' ', cuts.Select(cut => $"{cut.From}>{cut.To}"))}: {violation}\n{string.Join('\n', world.Trace.Last.Skip(2))}"
                );
        }
        return violations;
    }

    private static async Task<string?> PlayAsync(World world, int candidates, int first, List<(int From, int To)> cuts, bool isLegacy)
    {
        List<Host> hosts = [.. Enumerable.Range(0, candidates).Select(i => world.AddHost($"{i}"))];
        var (segment, holder) = (new Segment(hosts, world.AddHost("router")), hosts[first]);
        var client = segment.Client;
        _ = new Contender(segment, holder, isLegacy: isLegacy);
        Assert.True(await world.RunUntilAsync(() => segment.IsReachable, 5));
        foreach (var standby in hosts.Except([holder]))
            _ = new Contender(segment, standby, isLegacy: isLegacy);
        await world.RunAsync(world.Between(3.2, 4.2));

        client.StartCounting();
        foreach (var (from, to) in cuts)
            world.Network.Cut(world.Hosts[from], world.Hosts[to], until: world.Now + 12.1, flapping: 0);
        var isHeard = 2 * hosts.Count(host => world.Network.Passes(holder, host)) > candidates;
        var isSolvable = hosts.Exists(segment.Serves);
        // It must assume that its router has died with the holder, and cannot know that its announcement is heard.
        var isMisled = hosts
            .Except([holder])
            .Any(host =>
                world.Network.Passes(host, client.Host)
                && !segment.Serves(host)
                && !hosts.Exists(other => segment.Serves(other) && world.Network.Passes(other, host))
            );
        await world.RunAsync(12);
        if (isHeard && segment.Serves(holder) && client.Moves + client.Resets > 0)
            return "a majority hears a holder that serves, and it lost its client";
        if (isSolvable && !isMisled && (client.Moves > 1 || client.Stall > 1))
            return $"{client.Moves} moves, and no answer for {client.Stall:0.0} s";

        client.StartCounting();
        await world.RunAsync(5);
        return segment.Problem
            ?? (isSolvable && !isMisled && client.Moves + client.Resets > 0 ? "the client was moved after the fault" : null);
    }

    private static async Task<string?> PlayAsync(World world, Filter filter)
    {
        List<Host> hosts = [.. Enumerable.Range(0, 3).Select(i => world.AddHost($"{i}"))];
        var segment = new Segment(hosts, world.AddHost("router"));
        foreach (var host in hosts.OrderBy(host => host.Index != filter.First))
        {
            segment[host].Drops = (filter.Ports >> host.Index & 1) == 1 ? filter.Drops : PacketKinds.None;
            _ = new Contender(segment, host, filter.Pool, isLegacy: host.Index == filter.Legacy);
            await world.RunAsync(world.Between(12, 13));
        }
        // Hosts that have heard nothing of each other meet by taking the address.
        var most =
            filter.Drops.HasFlag(PacketKinds.Heartbeats) || filter.Legacy is not null ? 10
            : filter.Ports == 0b111 ? 1
            : 2;
        if (await SettleAsync() is { } violation)
            return violation;
        new Faults(world).PowerOff(segment.Client.Target!, 1000);
        return await SettleAsync() is { } later ? $"after the holder's death, {later}" : null;

        // A standby for a Service's address trusts a kernel for a minute.
        async Task<string?> SettleAsync()
        {
            var (client, seconds) = (segment.Client, filter.Pool > 0 ? 70 : 15);
            await world.RunAsync(seconds);
            var resets = client.Resets;
            client.StartCounting();
            await world.RunAsync(Math.Max(35, seconds));
            return segment.Problem
                ?? (
                    resets > most || client.Moves > 0 || client.LongestStall > 1 ? $"{resets} resets, and then {client.Moves} moves" : null
                );
        }
    }

    private sealed record Filter(PacketKinds Drops, int Ports, int Pool, int First, int? Legacy);
}
