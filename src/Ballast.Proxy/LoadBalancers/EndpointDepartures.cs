using System.Net;

namespace Ballast.Proxy.LoadBalancers;

/// <summary>When each address of the pool last lost an endpoint. One thread observes, and any may ask.</summary>
internal sealed class EndpointDepartures(TimeProvider time)
{
    private ILookup<IPAddress, string>? _endpoints;
    private volatile Dictionary<IPAddress, long?> _leftAt = [];

    public TimeSpan? Since(IPAddress address) => _leftAt.GetValueOrDefault(address) is { } at ? time.GetElapsedTime(at) : null;

    public void Observe(IEnumerable<IPAddress> addresses, ILookup<IPAddress, string> endpoints)
    {
        _leftAt = addresses.ToDictionary(
            address => address,
            address =>
                _endpoints?[address].Except(endpoints[address]).Any() == true ? time.GetTimestamp() : _leftAt.GetValueOrDefault(address)
        );
        _endpoints = endpoints;
    }
}
