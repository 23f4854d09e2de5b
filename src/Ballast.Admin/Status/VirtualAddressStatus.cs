using System.Net;
using System.Net.NetworkInformation;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Commands;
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

    /// <summary>All that have it: hosts, or the MAC addresses of other machines. Null if this machine cannot ask its link.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Holders { get; init; }

    /// <summary>Whether its port accepts a connection. Null where <see cref="Holders"/> is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Answers { get; init; }

    /// <summary>For a sentence. It also names a holder that does not answer.</summary>
    [JsonIgnore]
    public string Place =>
        Holder.Length > 0 ? Holder
        : Holders is [[_, ..] only] ? only
        : "no known host";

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
        var status = await LookAsync(vip, hosts, cancel);
        if (VirtualAddressProblems.OfEndpoint(status) is null)
            return status;
        await Task.Delay(VirtualAddressProblems.LookAgainAfter, cancel);
        return await LookAsync(vip, hosts, cancel);
    }

    private static async Task<VirtualAddressStatus> LookAsync(
        IPEndPoint vip,
        List<(string Name, IPAddress At)> hosts,
        CancellationToken cancel
    )
    {
        var own = IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Select(a => a.Address).ToHashSet();
        string[] here = own.Contains(vip.Address) ? [hosts.Find(host => own.Contains(host.At)).Name ?? ""] : [];
        var search =
            hosts.Count > 0 ? SearchAsync(vip.Address, hosts.Select(h => h.At), cancel) : Task.FromResult<IReadOnlyList<string>?>(null);
        // Even a connection that is refused teaches the kernel its neighbour.
        var answers = await Task.WhenAll(
            hosts.Select(h => h.At).Prepend(vip.Address).Select(at => ListeningPort.AnswersAsync(at, vip.Port, cancel))
        );
        var table = await new ProcessSpec("ip", "-json", "neighbour", "show").RunAsync(cancel);
        var hardware = (JsonNode.Parse(table.Output) as JsonArray ?? [])
            .Where(entry => entry?["lladdr"] is not null)
            .ToLookup(entry => (string?)entry!["dst"], entry => (string)entry!["lladdr"]!);
        var reached = answers[0] ? hardware[$"{vip.Address}"].Select(NameOf) : [];
        var status = new VirtualAddressStatus($"{vip.Address}", here.Concat(reached).FirstOrDefault(name => name is not null) ?? "");
        // An address that answers has a holder, also where a switch drops the search.
        return await search is { } others && (here.Length + others.Count > 0 || !answers[0])
            ? status with
            {
                Holders = [.. here.Union(others.Select(other => NameOf(other) ?? other).Order())],
                Answers = answers[0],
            }
            : status;

        string? NameOf(string address) => hosts.Find(host => $"{host.At}" == address || hardware[$"{host.At}"].Contains(address)).Name;
    }

    /// <summary>Null without root, or away from the address's link.</summary>
    private static async Task<IReadOnlyList<string>?> SearchAsync(IPAddress address, IEnumerable<IPAddress> hosts, CancellationToken cancel)
    {
        try
        {
            return VirtualAddress.OnThisHost(address) is { } vip
                ? await HolderSearch.RunAsync(vip, hosts, TimeProvider.System, cancel)
                : null;
        }
        catch (UsageException)
        {
            return null;
        }
    }
}
