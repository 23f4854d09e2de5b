using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;

namespace Ballast.Admin.Status;

/// <summary>What a host's BIRD says is wrong.</summary>
internal static class BgpProblems
{
    public static async Task<IEnumerable<HostProblem>> OfAsync(string host, HostPaths paths, string flags, CancellationToken cancel)
    {
        var (bird, log) = (new HostBird(paths), $"ballast logs {HostBird.Component}@{host}{flags}");
        // The state of a host that is stopped or paused as a whole says enough.
        if (!bird.IsSetUp || new HostProcesses(paths).List().All(p => p.Paused || p.Component == HostProcesses.Watchdog))
            return [];
        try
        {
            var down = (await bird.Control.SessionsAsync(cancel)).Where(session => !session.IsEstablished);
            return
            [
                .. down.Select(session => new HostProblem(
                    host,
                    $"the BGP peering of {host} with {session.Peer} is down",
                    session.State,
                    log
                )),
                .. await bird.Control.FilteredAsync(cancel) is [_, ..] filtered
                    ? [NotAnnounced(host, filtered)]
                    : Array.Empty<HostProblem>(),
            ];
        }
        catch (IOException silent)
        {
            return [new(host, $"{host} announces nothing by BGP", silent.Message, log)];
        }
    }

    private static HostProblem NotAnnounced(string host, IReadOnlyList<string> addresses) =>
        new(host, $"{host} does not announce {NodeProblems.Some(addresses)}", "its BIRD knows another pool", "ballast apply -f FILE");
}
