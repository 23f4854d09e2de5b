using System.Net;
using System.Net.NetworkInformation;
using Ballast.ComponentBase.Bgp;
using Ballast.ComponentBase.VirtualAddresses.Links;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// An address that every candidate announces by BGP, so that the routers choose among them. A host that should not get traffic does not
/// withdraw, but announces a worse route. So no host needs to know how the others are, and when all are unwell, all stay.
/// </summary>
public sealed class RoutedAddress : IDisposable
{
    private static readonly TimeSpan KeepEvery = TimeSpan.FromMilliseconds(500);

    private readonly IPAddress _address;
    private readonly AddressTable _preferred;
    private readonly AddressTable _backup;
    private volatile bool _isPreferred;

    private RoutedAddress(IPAddress address, NetworkInterface preferred, NetworkInterface backup)
    {
        _address = address;
        _preferred = TableOf(preferred);
        _backup = TableOf(backup);
    }

    public bool IsPreferred => _isPreferred;

    /// <summary>Null if this host has no <see cref="BgpInterfaces"/>.</summary>
    public static RoutedAddress? For(IPAddress address)
    {
        var links = NetworkInterface.GetAllNetworkInterfaces().ToLookup(link => link.Name);
        return links[BgpInterfaces.Preferred].Concat(links[BgpInterfaces.Backup]).ToList() is [var preferred, var backup]
            ? new(address, preferred, backup)
            : null;
    }

    /// <summary>Whether this host announces it. Its own connections to the address then stay on the host.</summary>
    public static bool IsHere(IPAddress address) =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .Where(link => link.Name == BgpInterfaces.Backup)
            .Any(link => link.GetIPProperties().UnicastAddresses.Any(unicast => unicast.Address.Equals(address)));

    /// <summary>Runs until cancelled, then removes the address, unless <paramref name="grace"/> keeps it.</summary>
    /// <param name="prefers">Whether this host should get the traffic now; null while it could do nothing with it.</param>
    /// <param name="grace">Null if the address is of no use without this process.</param>
    /// <exception cref="Commands.UsageException">The kernel refuses, as it does when an interface is gone.</exception>
    public async Task RunAsync(Func<bool?> prefers, RestartGrace? grace, TimeProvider time, ILogger log, CancellationToken cancel)
    {
        for (bool? before = null; !cancel.IsCancellationRequested; )
        {
            var now = prefers();
            Announce(now, grace is null ? Candidacy.Lifetime : RestartGrace.Period);
            if (now != before && now is { } isPreferred)
                log.LogInformation("Announcing {Address} by BGP, as {Route}", _address, isPreferred ? "preferred" : "a backup");
            before = now;
            await Task.Delay(KeepEvery, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (grace?.IsEnding() == true)
            return;
        if (grace is null)
            await AddressTable.ResetConnectionsAsync(_address);
        Remove();
        log.LogInformation("Withdrew {Address} from BGP", _address);
    }

    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public void Remove() => Announce(isPreferred: null, TimeSpan.Zero);

    public void Dispose()
    {
        _preferred.Dispose();
        _backup.Dispose();
    }

    private void Announce(bool? isPreferred, TimeSpan lifetime)
    {
        // The backup outlasts a stall of this process, which may have hit all hosts.
        if (isPreferred is null)
            _backup.Remove(On(BgpInterfaces.Backup));
        else
            _backup.Keep(On(BgpInterfaces.Backup), RestartGrace.Period);
        if (isPreferred == true)
            _preferred.Keep(On(BgpInterfaces.Preferred), lifetime);
        else
            _preferred.Remove(On(BgpInterfaces.Preferred));
        _isPreferred = isPreferred == true;
    }

    private VirtualAddress On(string link) => new(_address, _address.GetAddressBytes().Length * 8, link);

    private static AddressTable TableOf(NetworkInterface link) => new(link.GetIPProperties().GetIPv4Properties().Index);
}
