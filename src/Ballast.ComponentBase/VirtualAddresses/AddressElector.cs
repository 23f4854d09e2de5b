using System.Net;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.ComponentBase.VirtualAddresses.Links;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// Competes with other hosts for virtual addresses, with one <see cref="LinkElection"/> for each interface and IP family. No service is
/// involved, so it works whatever happens to the API servers.
/// </summary>
/// <param name="log">Logs when an address comes or goes, and why.</param>
public sealed class AddressElector(TimeProvider time, ILogger log)
{
    private readonly Lock _lock = new(); // Guards _links, and the elections in it.
    private readonly Dictionary<(string Interface, bool IsIPv6), LinkElection> _links = [];

    /// <summary>Runs work in the network namespace of the interfaces.</summary>
    public Action<Action> Enter { get; init; } = work => work();

    /// <inheritdoc cref="VipGracePeriod"/>
    public TimeSpan GracePeriod { get; init; } = VipGracePeriod.Default;

    internal Func<VirtualAddress, ILink>? OpenLink { get; init; }

    public IReadOnlyList<AddressReport> Reports()
    {
        lock (_lock)
            return [.. _links.Values.SelectMany(link => link.Elections).Select(election => election.Report)];
    }

    public bool Holds(IPAddress address) => Reports().Any(report => report.IsHeld && report.Address == $"{address}");

    /// <summary>Runs until cancelled, then hands the address on, unless <see cref="Candidacy.Grace"/> keeps it.</summary>
    /// <exception cref="Commands.UsageException">The kernel refuses, as it does when the interface is gone.</exception>
    public Task RunAsync(VirtualAddress vip, Candidacy candidacy, CancellationToken cancel)
    {
        lock (_lock)
        {
            var key = (vip.Interface, vip.IsIPv6);
            if (!_links.TryGetValue(key, out var election))
            {
                var link = OpenLink?.Invoke(vip) ?? LinuxLink.Open(vip, Enter, time);
                election = new LinkElection(link, time, log, GracePeriod);
                _links[key] = election;
                _ = TickAsync(key, election, link);
            }
            return election.Join(vip, candidacy, cancel);
        }
    }

    private async Task TickAsync((string, bool) key, LinkElection election, ILink link)
    {
        using (link)
        {
            var period = TimeSpan.FromMilliseconds(ElectionClock.Tick);
            do
            {
                // It always yields, because the first call comes from under the lock.
                await Ticker.NextAsync(period, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            } while (Tick(key, election));
        }
    }

    /// <returns>False once no address is left. A failure ends the runs of all.</returns>
    private bool Tick((string, bool) key, LinkElection election)
    {
        lock (_lock)
        {
            try
            {
                election.Tick();
                if (election.Elections.Count > 0)
                    return true;
            }
            catch (Exception failure)
            {
                foreach (var address in election.Elections)
                    address.Completion.SetException(failure);
            }
            _links.Remove(key);
            return false;
        }
    }
}
