using Ballast.ComponentBase.ClusterDns;

namespace Ballast.Admin.Configuration;

/// <summary>Whether the <see cref="DnsSettings"/> of a cluster fit its other settings.</summary>
internal static class DnsChecks
{
    /// <summary>Each with the field below <c>dns</c> that has it.</summary>
    public static IEnumerable<(string Field, string Problem)> Problems(ClusterConfiguration cluster)
    {
        var dns = cluster.Dns;
        var domain = cluster.DnsDomain;
        var loop = $"{cluster.DnsAddress} is the cluster's own DNS, so queries would go round in a loop: name a server outside it";
        if (dns.Forwarders.Any(server => server.Address.Equals(cluster.DnsAddress)))
            yield return ("forwarders", loop);
        if (dns.StubZones.Values.SelectMany(servers => servers).Any(server => server.Address.Equals(cluster.DnsAddress)))
            yield return ("stubZones", loop);
        foreach (var zone in dns.StubZones.Keys.Where(zone => DnsSettings.IsIn(zone, domain)))
            yield return ("stubZones", $"{zone} is in the cluster's own domain, which is never forwarded: choose a zone outside {domain}");
        foreach (var rule in dns.Rewrites.Keys.Where(rule => rule[0] == '*' && DnsSettings.IsIn($"svc.{domain}", rule[2..])))
            yield return ("rewrites", $"{rule} would take the names of all Services: choose a longer suffix");
    }

    /// <summary>Null if something follows the settings, or there are none.</summary>
    public static string? WhyUnused(ClusterConfiguration cluster) =>
        (cluster.DnsDisabled || cluster.ProxyDisabled) && cluster.Dns.CoreDnsImage is null && cluster.Dns != DnsSettings.None
            ? "has no effect, because the nodes of this cluster do not answer DNS queries: add dns.coreDNS, or configure your own DNS"
            : null;
}
