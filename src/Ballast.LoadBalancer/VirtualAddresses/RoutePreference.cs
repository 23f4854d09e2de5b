using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>
/// Whether routers should prefer this balancer for an address that BGP announces. A change of the route breaks the clients' connections,
/// so a balancer gives way only for a fault of its own: no server is ready, and half of their hosts are out of its reach. Servers that are
/// slow, or without a quorum, would be the same through every balancer. For the address's loop alone.
/// </summary>
/// <param name="servers">Those that the address leads to.</param>
/// <param name="accepts">As <see cref="ReadyzProbe.AcceptsAsync"/>.</param>
internal sealed class RoutePreference(IEnumerable<Backend> servers, Func<BackendAddress, CancellationToken, Task<bool?>> accepts)
{
    private Task<bool>? _question;
    private bool? _isPreferred;
    private bool _hasServed;

    /// <summary>Returns the last verdict without waiting, and starts on the next.</summary>
    /// <returns>Null until a server has answered: with the address, a host that joins could no longer find the others through it.</returns>
    public bool? IsPreferred()
    {
        if (servers.Any(server => server.Health.State == BackendState.Ready))
        {
            _hasServed = true;
            _isPreferred = true;
            _question = null;
        }
        else if (!_hasServed && servers.Any(server => server.Health.State == BackendState.NotReady))
            _isPreferred = false;
        else if (_hasServed && _question?.IsCompleted != false)
        {
            if (_question is { IsCompletedSuccessfully: true, Result: var isCutOff })
                _isPreferred = !isCutOff;
            _question = IsCutOffAsync();
        }
        return _isPreferred;
    }

    private async Task<bool> IsCutOffAsync()
    {
        var hosts = await Task.WhenAll(servers.Where(s => s.Listed).Select(s => accepts(s.Address, CancellationToken.None)));
        return 2 * hosts.Count(isReached => isReached == false) >= hosts.Length;
    }
}
