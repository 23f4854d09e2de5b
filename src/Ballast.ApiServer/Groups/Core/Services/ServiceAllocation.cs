using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>The cluster IPs and node ports that a write of a service takes or gives back.</summary>
internal sealed class ServiceAllocation(ClusterIPAllocator addresses, NodePortAllocator ports) : IWriteEffects
{
    private static readonly GroupKind Service = new("", "Service");
    private static readonly string[] AddressFields = ["clusterIPs", "ipFamilies", "ipFamilyPolicy"];

    public async Task<IReadOnlyList<WriteCondition>> PrepareAsync(
        ResourceRequest request,
        JsonObject? document,
        JsonObject? old,
        CancellationToken cancel
    )
    {
        document = document ?? [];
        old = old ?? [];
        List<WriteCondition?> changes = [];
        if (document.Count > 0 && document.NeedsClusterIp)
            await TakeAddressesAsync(document, old, changes, cancel).ConfigureAwait(false);
        foreach (var ip in old.ClusterIps.Except(document.ClusterIps))
            changes.Add(await addresses.PrepareReleaseAsync(old, ip, cancel).ConfigureAwait(false));
        changes.Add(await ChangePortsAsync(document, old, cancel).ConfigureAwait(false));
        return [.. changes.OfType<WriteCondition>()];
    }

    /// <summary>Takes the addresses that the service asks for, and any address for each of its other families.</summary>
    private async Task TakeAddressesAsync(JsonObject document, JsonObject old, List<WriteCondition?> changes, CancellationToken cancel)
    {
        var spec = document.ObjectAt("spec");
        if (old.Has("spec", "clusterIPs") && AddressFields.All(field => JsonNode.DeepEquals(spec[field], old.Node("spec", field))))
            return;
        var ranges = await addresses.RangesAsync(cancel).ConfigureAwait(false);
        if (ranges.Count == 0 && !document.IsHeadless)
            throw StatusException.Internal("failed to allocate a serviceIP: no ServiceCIDRs available");
        var families = IPFamilies.Decide(document, [.. ranges.Select(r => r.FamilyName).Distinct()]);
        if (document.IsHeadless)
            return;

        var asked = document.ClusterIps.ToList();
        foreach (var ip in asked.Except(old.ClusterIps))
        {
            var outside = ClusterIPAllocator.WhyNotIn(ranges, IPAddress.Parse(ip));
            var creation = outside is null
                ? await addresses.PrepareAsync(document, IPAddress.Parse(ip), cancel).ConfigureAwait(false)
                : null;
            changes.Add(creation ?? throw Refused(ip, outside ?? ClusterIPAllocator.Taken));
        }
        foreach (var family in families.Skip(asked.Count))
        {
            var (address, creation) = await TakeAnyAsync(document, ranges.Where(r => r.FamilyName == family), cancel).ConfigureAwait(false);
            asked.Add(address.ToString());
            changes.Add(creation);
        }
        spec["clusterIPs"] = new JsonArray([.. asked.Select(ip => (JsonNode)ip)]);
        spec["clusterIP"] = document.ClusterIps.First();

        StatusException Refused(string ip, string why)
        {
            var path = FieldPath.Of("spec").Child("clusterIPs").Index(asked.IndexOf(ip));
            return StatusException.Invalid(
                Service,
                document.Name,
                [FieldError.Invalid(path, spec["clusterIPs"], $"failed to allocate IP {ip}: {why}")]
            );
        }
    }

    private async Task<(IPAddress, WriteCondition)> TakeAnyAsync(JsonObject document, IEnumerable<IPRange> ranges, CancellationToken cancel)
    {
        foreach (var range in ranges)
        {
            if (await addresses.PrepareNextAsync(document, range, cancel).ConfigureAwait(false) is { } found)
                return found;
        }
        throw StatusException.Internal("failed to allocate a serviceIP: range is full");
    }

    private async Task<WriteCondition?> ChangePortsAsync(JsonObject document, JsonObject old, CancellationToken cancel)
    {
        // As upstream: only in a new service does a node port go with the port's number, whatever the protocol.
        var isNew = old.Count == 0;
        var groups = document.Ports.Index().GroupBy(port => isNew ? port.Item.Long("port") : port.Index, port => port.Item).ToList();
        var wanted = document.Ports.Select(NodePortOf).Where(number => number != 0).Except(old.Ports.Select(NodePortOf)).ToList();
        if (HealthPortOf(document) is not 0 and var health && health != HealthPortOf(old))
            wanted.Add(health);
        var released = old.NodePorts.Except(document.NodePorts).ToList();
        var without = document.NeedsNodePorts ? groups.FindAll(group => group.All(port => NodePortOf(port) == 0)) : [];
        var forHealth = document.NeedsHealthCheckPort && HealthPortOf(document) == 0;
        if (wanted.Count + released.Count + without.Count == 0 && !forHealth)
            return null;

        var (chosen, change, failed) = await ports
            .PrepareAsync(wanted, without.Count + (forHealth ? 1 : 0), released, cancel)
            .ConfigureAwait(false);
        if (failed is { } port)
            throw Refused(document, old, port);
        foreach (var (group, number) in without.Zip(chosen))
            group.First()["nodePort"] = number;
        foreach (var group in document.NeedsNodePorts ? groups : [])
        {
            foreach (var target in group.Where(other => NodePortOf(other) == 0))
                target["nodePort"] = group.Select(NodePortOf).First(number => number != 0);
        }
        if (forHealth)
            document.ObjectAt("spec")["healthCheckNodePort"] = chosen[^1];
        return change;
    }

    private static int NodePortOf(JsonObject port) => (int)(port.Long("nodePort") ?? 0);

    private static int HealthPortOf(JsonObject service) => (int)(service.Long("spec", "healthCheckNodePort") ?? 0);

    private StatusException Refused(JsonObject document, JsonObject old, int port)
    {
        if (port == 0)
            return StatusException.Internal("failed to allocate a nodePort: range is full");
        var isForHealth = port == HealthPortOf(document) && port != HealthPortOf(old);
        var index = isForHealth ? -1 : document.Ports.Select(NodePortOf).ToList().IndexOf(port);
        var path =
            index < 0
                ? FieldPath.Of("spec").Child("healthCheckNodePort")
                : FieldPath.Of("spec").Child("ports").Index(index).Child("nodePort");
        var why = ports.Range.Contains(port)
            ? "provided port is already allocated"
            : $"provided port is not in the valid range. The range of valid ports is {ports.Range}";
        return StatusException.Invalid(Service, document.Name, [FieldError.Invalid(path, port, why)]);
    }
}
