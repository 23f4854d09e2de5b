using System.Net;
using System.Net.Sockets;
using Ballast.Client;
using Ballast.ComponentBase.VirtualAddresses;
using k8s.Models;

namespace Ballast.ControllerManager.LoadBalancers;

/// <summary>Gives each Service an address in each of its IP families. One that it has, it keeps.</summary>
internal sealed class PoolSource : IAddressSource
{
    private readonly IReadOnlyList<AddressRange> _pool;

    /// <summary>An address is free only when no status has it any more, so a write that fails cannot leave it with two Services.</summary>
    private readonly Dictionary<IPAddress, List<User>> _users = [];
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
        _named = [.. services.SelectMany(s => Addresses.Parse(s.Spec.ExternalIPs).Concat(new AddressRequest(s).Addresses))];
        foreach (var service in services)
        {
            foreach (var address in Addresses.Parse(AssignedAddresses.Of(service)))
                Use(
                    address,
                    new(service, AssignedAddresses.OriginOf(service) is null ? null : new AddressRequest(service), IsSettled: false)
                );
        }
    }

    public string Origin => AssignedAddresses.FromPool;

    public Assignment Assign(V1Service service)
    {
        var request = new AddressRequest(service);
        var obstacle = request.Fault
            ?? request.Addresses.Select(address => Refusal(service, request, address)).FirstOrDefault(o => o is not null);
        var isRefused = obstacle is not null;
        var given = new List<IPAddress>();
        foreach (var family in Addresses.FamiliesOf(service))
        {
            // While a request cannot be met, the Service stays reachable where it was, but gets nothing that it did not ask for.
            var kept = Kept(service, request, family);
            var address = isRefused
                ? kept
                : request.Addresses.FirstOrDefault(a => a.AddressFamily == family)
                    ?? kept
                    ?? Shared(service, request, family)
                    ?? Free(family);
            if (address is null)
            {
                obstacle ??= Lack(family);
                continue;
            }
            Use(address, new(service, request, IsSettled: true));
            given.Add(address);
        }
        return new(given, obstacle);
    }

    private Obstacle? Refusal(V1Service service, AddressRequest request, IPAddress address) =>
        !IsInPool(address) ? new("AddressUnavailable", $"{request.Source} {address} is not in the pool {string.Join(", ", _pool)}")
        : Conflict(service, request, address) is { } why ? new("AddressUnavailable", $"{request.Source} {address} is in use: {why}")
        : null;

    private Obstacle Lack(AddressFamily family) =>
        _pool.Where(range => range.Family == family).ToList() is [_, ..] ranges
            ? new(
                "PoolExhausted",
                $"All addresses of {string.Join(", ", ranges)} are in use: add more to {LoadBalancerServices.Field}.pool"
            )
            : new("PoolExhausted", $"The pool has no {Addresses.NameOf(family)} addresses: add some to {LoadBalancerServices.Field}.pool");

    private IPAddress? Kept(V1Service service, AddressRequest request, AddressFamily family) =>
        FirstFor(service, request, family, Addresses.Parse(AssignedAddresses.Of(service)));

    private IPAddress? Shared(V1Service service, AddressRequest request, AddressFamily family) =>
        request.IsOpenToSharing ? FirstFor(service, request, family, _users.Keys) : null;

    private IPAddress? FirstFor(V1Service service, AddressRequest request, AddressFamily family, IEnumerable<IPAddress> addresses) =>
        addresses.FirstOrDefault(a => a.AddressFamily == family && IsInPool(a) && Conflict(service, request, a) is null);

    private IPAddress? Free(AddressFamily family) =>
        _pool
            .Where(range => range.Family == family)
            .SelectMany(range => range.Addresses)
            .FirstOrDefault(address => !_users.ContainsKey(address) && !_ofNodes.Contains(address) && !_named.Contains(address));

    private bool IsInPool(IPAddress address) => _pool.Any(range => range.Contains(address));

    /// <summary>Why the Service cannot have the address; null if it can. Of two that cease to agree, the first keeps it.</summary>
    private string? Conflict(V1Service service, AddressRequest request, IPAddress address)
    {
        if (_ofNodes.Contains(address))
            return "it is a node's";
        var users = _users.GetValueOrDefault(address) ?? [];
        var hasIt = users.Exists(user => ReferenceEquals(user.Service, service));
        return users
            .Where(user => !ReferenceEquals(user.Service, service))
            .Select(user =>
                user.Request is null ? "another controller gave it to a Service"
                : hasIt && !user.IsSettled ? null
                : request.Deferral is not null ? "another Service has it"
                : request.Conflict(user.Request, address)
            )
            .FirstOrDefault(why => why is not null);
    }

    private void Use(IPAddress address, User user)
    {
        if (!_users.TryAdd(address, [user]))
            _users[address].Add(user);
    }

    /// <param name="Service">It has the address.</param>
    /// <param name="Request">Null if another controller gave it, which will not give way.</param>
    /// <param name="IsSettled">This pass has given it the address.</param>
    private sealed record User(V1Service Service, AddressRequest? Request, bool IsSettled);
}
