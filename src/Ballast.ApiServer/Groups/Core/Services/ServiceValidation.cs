using System.Net;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal static class ServiceValidation
{
    public static void Check(Field document)
    {
        var spec = document["spec"];
        var type = spec["type"].Text;
        spec["type"].RequiredOneOf("ClusterIP", "ExternalName", "LoadBalancer", "NodePort");
        var headless = spec["clusterIP"].Text == ServiceSpec.Headless;
        if (spec["ports"].IsEmpty && !headless && type != "ExternalName")
            spec["ports"].Missing();
        CheckType(spec, type, headless);
        CheckPorts(spec, type);
        spec["selector"].Labels();
        spec["sessionAffinity"].RequiredOneOf("ClientIP", "None");
        if (spec["sessionAffinityConfig"]["clientIP"]["timeoutSeconds"].Number is <= 0 or > 86400)
            spec["sessionAffinityConfig"]["clientIP"]["timeoutSeconds"].Invalid("must be greater than 0 and less than 86400");
        CheckAddresses(spec);
        CheckPolicies(document);
        CheckAnnotations(document);
    }

    private static void CheckType(Field spec, string type, bool headless)
    {
        switch (type)
        {
            case "LoadBalancer" or "NodePort" when headless:
                spec["clusterIPs"]
                    .Add(
                        FieldError.Invalid(
                            spec["clusterIPs"].Path.Index(0),
                            ServiceSpec.Headless,
                            $"may not be set to 'None' for {type} services"
                        )
                    );
                break;
            case "ExternalName":
                if (!spec["clusterIPs"].IsEmpty || !spec["clusterIP"].IsEmpty)
                    spec["clusterIPs"].Forbidden("may not be set when `type` is 'ExternalName'");
                if (spec["externalName"].Required())
                    spec["externalName"].Invalid(NameRules.DnsSubdomain(spec["externalName"].Text.TrimEnd('.')));
                break;
            default:
                break;
        }
    }

    private static void CheckPorts(Field spec, string type)
    {
        var several = spec["ports"].Items.Count() > 1;
        var names = new HashSet<string>();
        var numbers = new HashSet<string>();
        var nodePorts = new HashSet<string>();
        foreach (var port in spec["ports"].Items)
        {
            if (several)
                port["name"].Required();
            port["name"].DnsLabel();
            if (!port["name"].IsEmpty && !names.Add(port["name"].Text))
                port["name"].Duplicate();
            port["port"].Port();
            if (!port["port"].IsPresent)
                port["port"].Add(FieldError.Invalid(port["port"].Path, 0, "must be between 1 and 65535, inclusive"));
            port["protocol"].RequiredOneOf("SCTP", "TCP", "UDP");
            port["targetPort"].PortOrName();
            port["appProtocol"].QualifiedName();
            if (port["port"].IsPresent && !numbers.Add($"{port["protocol"].Text}/{port["port"].Number}"))
                port.Duplicate();
            CheckNodePort(port, type, nodePorts);
        }
    }

    private static void CheckNodePort(Field port, string type, HashSet<string> taken)
    {
        if (port["nodePort"].Number is null or 0)
            return;
        if (type is "ClusterIP" or "ExternalName")
            port["nodePort"].Forbidden($"may not be used when `type` is '{type}'");
        else if (!taken.Add($"{port["protocol"].Text}/{port["nodePort"].Number}"))
            port["nodePort"].Duplicate();
    }

    private static void CheckAddresses(Field spec)
    {
        foreach (var ip in spec["clusterIPs"].Items.Where(i => i.Text != ServiceSpec.Headless))
            ip.Ip();
        if (spec["clusterIPs"].Items.FirstOrDefault() is { IsPresent: true } first && first.Text != spec["clusterIP"].Text)
            spec["clusterIPs"].Invalid("element [0] must match clusterIP");
        foreach (var (i, (ip, family)) in spec["clusterIPs"].Items.Zip(spec["ipFamilies"].Items).Index())
            if (FieldFormats.IsIp(ip.Text) && family.Text is "IPv4" or "IPv6" && family.Text != IPFamilies.FamilyOf(ip.Text))
                ip.Invalid($"expected an {family.Text} value as indicated by `ipFamilies[{i}]`");
        CheckAddressCount(spec["clusterIPs"]);
        foreach (var ip in spec["externalIPs"].Items)
            CheckExternalIP(ip);
        foreach (var range in spec["loadBalancerSourceRanges"].Items)
            (range with { Value = range.Text.Trim() }).NetworkCidr();
        if (!spec["loadBalancerSourceRanges"].IsEmpty && spec["type"].Text != "LoadBalancer")
            spec["loadBalancerSourceRanges"].Forbidden("may only be used when `type` is 'LoadBalancer'");
        spec["ipFamilyPolicy"].OneOf("PreferDualStack", "RequireDualStack", "SingleStack");
        foreach (var family in spec["ipFamilies"].Items)
            family.OneOf("IPv4", "IPv6");
        using (spec.Ratcheting())
            spec["ipFamilies"].UniqueTexts();
    }

    /// <summary>An address beside <c>None</c> would never be allocated, so it could be anybody's.</summary>
    private static void CheckAddressCount(Field clusterIPs)
    {
        var addresses = clusterIPs.Items.Select(ip => ip.Text).ToList();
        if (addresses.Count > 1 && addresses.Contains(ServiceSpec.Headless))
            clusterIPs.Invalid("'None' must be the first and only value");
        else if (addresses.DistinctBy(ip => ip.Contains(':', StringComparison.Ordinal)).Count() < addresses.Count)
            clusterIPs.Invalid("may specify no more than one IP for each IP family");
    }

    /// <summary>Link-local addresses are where nodes find their cloud's metadata service.</summary>
    private static void CheckExternalIP(Field ip)
    {
        ip.Ip();
        if (!IPAddress.TryParse(ip.Text, out var address))
            return;
        if (address.IsIPv6LinkLocal || (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes() is [169, 254, _, _])
        {
            ip.Invalid("may not be in the link-local range (169.254.0.0/16, fe80::/10)");
            return;
        }
        using (ip.Ratcheting())
            new EndpointAddresses(allowsLoopback: false).Check([ip], stored: []);
    }

    private static void CheckPolicies(Field document)
    {
        var spec = document["spec"];
        var external = spec["externalTrafficPolicy"];
        if (!external.IsEmpty && !document.Object!.IsExternal)
            external.Invalid("may only be set for externally-accessible services");
        external.OneOf("Cluster", "Local");
        spec["internalTrafficPolicy"].OneOf("Cluster", "Local");
        if (spec["allocateLoadBalancerNodePorts"].IsPresent && document.Object!.ServiceType != "LoadBalancer")
            spec["allocateLoadBalancerNodePorts"].Forbidden("may only be used when `type` is 'LoadBalancer'");
        if (!spec["loadBalancerClass"].IsEmpty && document.Object!.ServiceType != "LoadBalancer")
            spec["loadBalancerClass"].Forbidden("may only be used when `type` is 'LoadBalancer'");
        spec["loadBalancerClass"].QualifiedName();
        spec["trafficDistribution"].OneOf("PreferClose", "PreferSameZone", "PreferSameNode");
    }

    private static void CheckAnnotations(Field document)
    {
        const string Ranges = "service.beta.kubernetes.io/load-balancer-source-ranges";
        const string Mode = "service.kubernetes.io/topology-mode";
        const string Hints = "service.kubernetes.io/topology-aware-hints";
        using var ratcheting = document.Ratcheting();
        var annotations = document["metadata"]["annotations"];
        if (annotations[Mode].IsPresent && annotations[Hints].IsPresent && annotations[Mode].Text != annotations[Hints].Text)
            annotations[Mode].At(annotations.Path.Key(Mode)).Invalid($"must match annotations[{Hints}] when both are specified");

        // The field wins over the annotation.
        if (!annotations[Ranges].IsPresent || !document["spec"]["loadBalancerSourceRanges"].IsEmpty)
            return;
        var ranges = annotations[Ranges].At(annotations.Path.Key(Ranges));
        if (document["spec"]["type"].Text != "LoadBalancer")
            ranges.Forbidden("may only be used when `type` is 'LoadBalancer'");
        foreach (var range in string.IsNullOrWhiteSpace(ranges.Text) ? [] : ranges.Text.Split(',', StringSplitOptions.TrimEntries))
            (ranges with { Value = range }).NetworkCidr();
    }
}
