using System.Net;
using System.Net.Sockets;
using Ballast.Client;
using Ballast.ComponentBase.VirtualAddresses;
using k8s.Models;

namespace Ballast.ControllerManager.LoadBalancers;

/// <summary>Gives each Service an address of its own in each of its IP families. One that it has, it keeps.</summary>
internal sealed class PoolSource : IAddressSource
{
    private readonly IReadOnlyList<AddressRange> _pool;

    /// <summary>An address is free only when no status has it any more, so a write that fails cannot leave it with two Services.</summary>
    private readonly Dictionary<IPAddress, V1Service> _owners = [];
    private readonly HashSet<IPAddress> _ofNodes;

    /// <summary>Named in some Service's spec, so not for those that take any address.</summary>
    private readonly HashSet<IPAddress> _named;

    /// <param name="pool">The pool.</param>
    /// <param name="services">All, the oldest first.</param>
    /// <param name="nodes">All.</param>
    public PoolSource(IReadOnlyList<AddressRange> pool, IReadOnlyList<V1Service> services, IEnumerable<V1Node> nodes)
    {
        _pool = pool;
        _ofNodes = [.. Addresses.Parse(nodes.SelectMany(node => node.Status?.Addresses ?? []).Select(a => a.Address))];
        _named = [.. Addresses.Parse(services.SelectMany(s => (s.Spec.ExternalIPs ?? []).Append(s.Spec.LoadBalancerIP)))];
        // What another controller gave comes first: that one will not give way.
        foreach (var service in services.OrderBy(service => AssignedAddresses.OriginOf(service) is not null))
        {
            foreach (var address in Addresses.Parse(AssignedAddresses.Of(service)))
                _owners.TryAdd(address, service);
        }
    }

    public string Origin => AssignedAddresses.FromPool;

    public Assignment Assign(V1Service service)
    {
        var obstacle = Addresses.ReadRequest(service, out var requested) ?? Refusal(service, requested);
        var (isRefused, given) = (obstacle is not null, new List<IPAddress>());
        foreach (var family in Addresses.FamiliesOf(service))
        {
            // While a request cannot be met, the Service stays reachable where it was, but gets nothing that it did not ask for.
            var address =
                isRefused ? Kept(service, family)
                : requested?.AddressFamily == family ? requested
                : Kept(service, family) ?? Free(family);
            if (address is null)
            {
                obstacle ??= Lack(family);
                continue;
            }
            _owners[address] = service;
            given.Add(address);
        }
        return new(given, obstacle);
    }

    private Obstacle? Refusal(V1Service service, IPAddress? requested) =>
        requested is null ? null
        : !IsInPool(requested) ? new("AddressUnavailable", $"spec.loadBalancerIP {requested} is not in the pool {string.Join(", ", _pool)}")
        : !IsFor(service, requested) ? new("AddressUnavailable", $"spec.loadBalancerIP {requested} is in use")
        : null;

    private Obstacle Lack(AddressFamily family) =>
        _pool.Where(range => range.Family == family).ToList() is [_, ..] ranges
            ? new(
                "PoolExhausted",
                $"All addresses of {string.Join(", ", ranges)} are in use: add more to {LoadBalancerServices.Field}.pool"
            )
            : new("PoolExhausted", $"The pool has no {Addresses.NameOf(family)} addresses: add some to {LoadBalancerServices.Field}.pool");

    private IPAddress? Kept(V1Service service, AddressFamily family) =>
        Addresses.Parse(AssignedAddresses.Of(service)).FirstOrDefault(a => a.AddressFamily == family && IsInPool(a) && IsFor(service, a));

    private IPAddress? Free(AddressFamily family) =>
        _pool
            .Where(range => range.Family == family)
            .SelectMany(range => range.Addresses)
            .FirstOrDefault(address => !_owners.ContainsKey(address) && !_ofNodes.Contains(address) && !_named.Contains(address));

    private bool IsInPool(IPAddress address) => _pool.Any(range => range.Contains(address));

    private bool IsFor(V1Service service, IPAddress address) =>
        !_ofNodes.Contains(address) && ReferenceEquals(_owners.GetValueOrDefault(address, service), service);
}
