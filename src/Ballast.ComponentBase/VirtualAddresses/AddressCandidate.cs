using System.Net;
using System.Net.NetworkInformation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// Competes for an address inside a component that has other work, and so must outlive an interface that is made anew, or is not there yet.
/// An address that is on none of the host's links is a <see cref="RoutedAddress"/>, if the host has BGP.
/// </summary>
/// <param name="find">Finds its interface; null if this host has none on that link.</param>
/// <param name="log">Gets each new obstacle once.</param>
public sealed class AddressCandidate(
    IPAddress address,
    Func<VirtualAddress?> find,
    Candidacy candidacy,
    AddressElector elector,
    TimeProvider time,
    ILogger log
)
{
    private static readonly Backoff Search = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private volatile RoutedAddress? _route;

    /// <summary>As <see cref="RoutedAddress.For"/>.</summary>
    public Func<RoutedAddress?> OpenRoute { get; init; } = () => null;

    /// <summary>As in <see cref="RoutedAddress.RunAsync"/>.</summary>
    public Func<bool?> PrefersRoute { get; init; } = () => null;

    public bool Holds => elector.Holds(address) || _route?.IsPreferred == true;

    /// <summary>Runs until cancelled, then hands the address on.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var searches = 0;
        var reported = "";
        while (!cancel.IsCancellationRequested)
        {
            var obstacle = "no interface of this host is in its subnet";
            try
            {
                searches++;
                if (find() is { } vip)
                {
                    searches = 1;
                    await elector.RunAsync(vip, candidacy, cancel);
                    return;
                }
                using var route = OpenRoute();
                _route = route;
                if (route is not null)
                {
                    searches = 1;
                    await route.RunAsync(PrefersRoute, candidacy.Grace, time, log, cancel);
                    return;
                }
            }
            catch (Exception refused) when (refused is UsageException or NetworkInformationException)
            {
                obstacle = refused.Message;
            }
            finally
            {
                _route = null;
            }
            if (obstacle != reported)
            {
                log.LogWarning("Leaving {Address} to the other hosts: {Reason}", address, obstacle);
                reported = obstacle;
            }
            await Task.Delay(Search.After(searches), time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
