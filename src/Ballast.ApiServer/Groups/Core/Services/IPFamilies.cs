using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>Decides a service's <c>ipFamilies</c> and <c>ipFamilyPolicy</c> from what it asks for and what the cluster has.</summary>
internal static class IPFamilies
{
    /// <summary>Writes the families into the service, and returns them.</summary>
    /// <param name="service">Has passed validation.</param>
    /// <param name="configured">The families of the cluster's service ranges, the primary first.</param>
    /// <exception cref="StatusException">Invalid: it asks for a family that it cannot have.</exception>
    public static string[] Decide(JsonObject service, string[] configured)
    {
        var spec = service.ObjectAt("spec");
        // Such a service takes no address, and its owner supplies the endpoints, so any family will do.
        var isManual = service.IsHeadless && spec.Count("selector") == 0;
        var available = isManual ? [.. configured.Union(["IPv4", "IPv6"])] : configured;
        spec.SetDefault("ipFamilyPolicy", isManual ? "RequireDualStack" : "SingleStack");
        if (Field.Collect(service, document => Check(document["spec"], available)).ToArray() is { Length: > 0 } errors)
            throw StatusException.Invalid(new("", "Service"), service.Name, errors);

        var wanted = service.ClusterIps.Select(FamilyOf).Union(spec.Strings("ipFamilies")).Union(available);
        string[] families = [.. wanted.Take(spec.Text("ipFamilyPolicy") == "SingleStack" ? 1 : 2)];
        spec["ipFamilies"] = new JsonArray([.. families.Select(f => (JsonNode)f)]);
        return families;
    }

    private static void Check(Field spec, string[] available)
    {
        var policy = spec["ipFamilyPolicy"];
        var families = spec["ipFamilies"];
        var addresses = spec["clusterIPs"];
        if (policy.Text == "SingleStack" && (addresses.Items.Count() > 1 || families.Items.Count() > 1))
        {
            var what = addresses.Items.Count() > 1 ? "cluster IPs" : "IP families";
            policy.Invalid($"must be 'RequireDualStack' or 'PreferDualStack' when multiple {what} are specified");
            return;
        }
        if (policy.Text == "RequireDualStack" && available.Length < 2)
            policy.Invalid("this cluster is not configured for dual-stack services");
        foreach (var family in families.Items.Where(f => !available.Contains(f.Text)))
            family.Invalid("not configured on this cluster");
        foreach (var address in addresses.Items.Where(a => a.Text is not ("None" or "") && !available.Contains(FamilyOf(a.Text))))
            address.Add(FieldError.Invalid(address.Path, addresses.Value, $"{FamilyOf(address.Text)} is not configured on this cluster"));
    }

    public static string FamilyOf(string address) => address.Contains(':', StringComparison.Ordinal) ? "IPv6" : "IPv4";
}
