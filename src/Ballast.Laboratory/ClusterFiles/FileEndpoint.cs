using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.LoadBalancers;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.ClusterFiles;

/// <summary>
/// A file's endpoint in a cluster of <c>up</c>. Each <c>virtualAddress</c> gets an address of this machine's network, so that an edit of it
/// is a change of the endpoint here too. For any other endpoint, load balancers in front stand in.
/// </summary>
internal sealed class FileEndpoint(ClusterFile file)
{
    private const string CannotHold =
        "not applied: virtualAddress needs network namespaces, loadBalancer builtin, and either one subnet or bgp";

    /// <summary>The last numbers of the addresses that neither a load balancer nor the pool has.</summary>
    private static readonly int[] Numbers = [4, 5, 6, 7];

    private readonly string? _address = file.VirtualAddress?.ToString();

    /// <param name="spec">With the file's settings.</param>
    public ClusterSpec New(ClusterSpec spec, ISteps steps)
    {
        if (!Holds(spec, steps))
            return spec;
        spec = spec with { ControlPlanesHoldAddress = true, Hosts = [.. spec.Hosts.Except(spec.Fronts)] };
        var endpoint = spec.HasBgp ? Held(Free(spec)) : spec.FirstEndpoint;
        return spec with { Endpoints = new([endpoint], new Dictionary<string, string> { [_address!] = endpoint.VirtualAddress! }) };
    }

    /// <summary>Finds an address for a new <c>virtualAddress</c>. The endpoint itself is changed by the plan.</summary>
    /// <inheritdoc cref="New" path="/param"/>
    public ClusterSpec Existing(ClusterSpec spec, ISteps steps)
    {
        if (_address is null && file.Hosts.Count > 0 && spec is { Front: null, LoadBalancer: not LoadBalancerKind.External })
            steps.Warn("not applied: the removal of virtualAddress, since this cluster has no load balancers in front to go back to");
        if (!Holds(spec, steps) || spec.Endpoints?.StandIns.ContainsKey(_address!) == true)
            return spec;
        var endpoints = spec.Endpoints ?? new(spec.ServedEndpoints, new Dictionary<string, string>());
        var standIns = endpoints.StandIns.Where(old => endpoints.Served.Contains(Held(old.Value))).ToDictionary();
        standIns[_address!] =
            // An exported file names the stand-in itself.
            endpoints.Served.Contains(Held(_address!))
                ? _address!
            // Releases up to 0.9 did not note which address they held the endpoint for.
            : spec is { Endpoints: null, FirstEndpoint.VirtualAddress: { } held } ? held
            : Free(spec);
        return spec with { Endpoints = endpoints with { StandIns = standIns } };
    }

    /// <summary>The endpoint that the cluster is to have.</summary>
    public ApiEndpoint In(ClusterSpec spec) =>
        _address is not null && spec.Endpoints?.StandIns.GetValueOrDefault(_address) is { } standIn ? Held(standIn)
        : _address is null && file.Hosts.Count > 0 && spec.Front is not null ? spec.FirstEndpoint
        : spec.ServedEndpoints[0];

    private static ApiEndpoint Held(string address) =>
        new($"{new IPEndPoint(IPAddress.Parse(address), ClusterConfiguration.DefaultPort)}", address);

    private static string Free(ClusterSpec spec) =>
        Numbers.Select(number => $"{spec.Network}.{spec.Subnet}.{number}").FirstOrDefault(a => !spec.ServedEndpoints.Contains(Held(a)))
        ?? throw new ClusterException("up has no address left for another endpoint: remove the old ones with --prune=endpoint first", 2);

    private bool Holds(ClusterSpec spec, ISteps steps)
    {
        var canHold = spec is { HasNetwork: true, LoadBalancer: LoadBalancerKind.Builtin } && (!spec.HasRoutedZones || spec.HasBgp);
        if (_address is not null && !canHold)
            steps.Warn(CannotHold);
        return _address is not null && canHold;
    }
}
