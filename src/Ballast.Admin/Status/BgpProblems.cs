using Ballast.Admin.Bird;
using Ballast.Admin.Hosts;

namespace Ballast.Admin.Status;

/// <summary>What a host's BIRD says is wrong.</summary>
internal static class BgpProblems
{
    public static async Task<IEnumerable<HostProblem>> OfAsync(string host, HostPaths paths, string flags, CancellationToken cancel)
    {
        var bird = new HostBird(paths);
        var log = $"ballast logs {HostBird.Component}@{host}{flags}";
        // The state of a host that is stopped or paused as a whole says enough.
        if (!bird.IsSetUp || new HostProcesses(paths).List().All(p => p.Paused || p.Component == HostProcesses.Watchdog))
            return [];
        try
        {
            var sessions = (await bird.Control.SessionsAsync(cancel)).ToLookup(session => session.IsEstablished);
            var withoutBfd = bird.HasBfd ? await bird.Control.WithoutBfdAsync(cancel) : [];
            var filtered = await bird.Control.FilteredAsync(cancel);
            return
            [
                .. sessions[false].Select(down => LostPeering($"the BGP peering of {host} with {down.Peer} is down", down.State)),
                .. sessions[true].Select(up => up.Peer).Intersect(withoutBfd).Select(peer => WithoutBfd(host, peer)),
                .. filtered.Count > 0 ? [NotAnnounced(host, filtered)] : Array.Empty<HostProblem>(),
            ];
        }
        catch (IOException unavailable)
        {
            return [LostPeering($"{host} announces nothing by BGP", unavailable.Message)];
        }

        HostProblem LostPeering(string summary, string evidence) => new(host, summary, evidence, log) { HasLostPeering = true };
    }

    private static HostProblem WithoutBfd(string host, string peer) =>
        new(
            host,
            $"BFD between {host} and {peer} is not up",
            "that router would notice the host's death only after 9 s",
            "turn BFD on at the router, or set bgp.bfd to false"
        );

    private static HostProblem NotAnnounced(string host, IReadOnlyList<string> addresses) =>
        new(host, $"{host} does not announce {NodeProblems.Some(addresses)}", "its BIRD knows another pool", "ballast apply -f FILE");
}
