using System.Net;
using System.Net.NetworkInformation;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Status;

/// <summary>Where the endpoint's virtual address is.</summary>
/// <param name="Holder">The host that clients reach there; empty if none answers, or if this machine is not on its link.</param>
public sealed record VirtualAddressStatus(string Address, string Holder)
{
    /// <summary>All control planes announce it by BGP, and only the routers know which of them clients reach.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Bgp { get; init; }

    /// <summary>Goes by the hardware addresses that this machine has learnt, as a client does. That needs neither API nor quorum.</summary>
    /// <param name="vip">The address, and the port that is served there.</param>
    /// <param name="candidates">The hosts that may hold it, this machine among them or not.</param>
    /// <exception cref="IOException">The kernel could not be asked.</exception>
    public static async Task<VirtualAddressStatus> ReadAsync(IPEndPoint vip, IEnumerable<HostStatus> candidates, CancellationToken cancel)
    {
        if (RoutedAddress.IsHere(vip.Address))
            return new($"{vip.Address}", "") { Bgp = true };
        var hosts = candidates
            .Where(h => IPAddress.TryParse(h.Address, out _))
            .Select(h => (h.Name, At: IPAddress.Parse(h.Address)))
            .ToList();
        var own = IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Select(a => a.Address).ToHashSet();
        if (own.Contains(vip.Address))
            return new($"{vip.Address}", hosts.Find(host => own.Contains(host.At)).Name ?? "");
        // Even a connection that is refused teaches the kernel its neighbour.
        var answers = await Task.WhenAll(
            hosts.Select(h => h.At).Prepend(vip.Address).Select(at => ListeningPort.AnswersAsync(at, vip.Port, cancel))
        );
        var table = await new ProcessSpec("ip", "-json", "neighbour", "show").RunAsync(cancel);
        var hardware = (JsonNode.Parse(table.Output) as JsonArray ?? [])
            .Where(entry => entry?["lladdr"] is not null)
            .ToLookup(entry => (string?)entry!["dst"], entry => (string?)entry!["lladdr"]);
        var holder = hosts.Find(host => answers[0] && hardware[$"{host.At}"].Intersect(hardware[$"{vip.Address}"]).Any());
        return new($"{vip.Address}", holder.Name ?? "");
    }
}
