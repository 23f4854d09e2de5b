using System.Net;
using System.Net.NetworkInformation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// A <see cref="VirtualAddressHolder"/> inside a component that has other work, and so must outlive an interface that goes down, is made
/// anew, or is not there yet. After each failure it listens first, so a host that comes back does not take the address back.
/// An address that is on none of the host's links is a <see cref="RoutedAddress"/>, if the host has BGP.
/// </summary>
/// <param name="address">The address.</param>
/// <param name="open">Finds its interface; null if this host has none on that link.</param>
/// <param name="isFit">As in <see cref="Claim.IsFit"/>.</param>
/// <param name="log">Gets each new obstacle once.</param>
public sealed class AddressCandidate(IPAddress address, Func<LinuxInterface?> open, Func<bool> isFit, TimeProvider time, ILogger log)
{
    private static readonly Backoff Search = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private volatile VirtualAddressHolder? _holder;
    private volatile RoutedAddress? _route;

    /// <summary>As <see cref="RoutedAddress.For"/>.</summary>
    public Func<RoutedAddress?> OpenRoute { get; init; } = () => null;

    /// <summary>As in <see cref="RoutedAddress.RunAsync"/>.</summary>
    public Func<bool?> PrefersRoute { get; init; } = () => null;

    /// <inheritdoc cref="VirtualAddressHolder.Silence"/>
    public TimeSpan Silence { get; init; } = VirtualAddressHolder.DefaultSilence;

    /// <inheritdoc cref="VirtualAddressHolder.Serves"/>
    public Func<bool> Serves { get; init; } = () => true;

    /// <inheritdoc cref="VirtualAddressHolder.IsPrompt"/>
    public Func<bool> IsPrompt { get; init; } = () => true;

    /// <inheritdoc cref="VirtualAddressHolder.Grace"/>
    public RestartGrace? Grace { get; init; }

    public bool Holds => _holder?.Holds == true || _route?.IsPreferred == true;

    /// <summary>Runs until cancelled, then hands the address on.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var (searches, reported) = (0, "");
        while (!cancel.IsCancellationRequested)
        {
            var obstacle = "no interface of this host is in its subnet";
            try
            {
                searches++;
                using var link = open();
                if (link is not null)
                {
                    searches = 1;
                    _holder = new(link.Address, link, isFit, time, log)
                    {
                        Silence = Silence,
                        Serves = Serves,
                        IsPrompt = IsPrompt,
                        Grace = Grace,
                        Resumes = Grace is not null && reported.Length == 0,
                    };
                    await _holder.RunAsync(cancel);
                    return;
                }
                using var route = _route = OpenRoute();
                if (route is not null)
                {
                    searches = 1;
                    await route.RunAsync(PrefersRoute, Grace, time, log, cancel);
                    return;
                }
            }
            catch (Exception refused) when (refused is UsageException or NetworkInformationException)
            {
                obstacle = refused.Message;
            }
            finally
            {
                (_holder, _route) = (null, null);
            }
            if (obstacle != reported)
                log.LogWarning("Leaving {Address} to the other hosts: {Reason}", address, reported = obstacle);
            await Task.Delay(Search.After(searches), time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
