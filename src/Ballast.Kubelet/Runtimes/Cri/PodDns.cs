using Ballast.ComponentBase.Linux;
using k8s.Models;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>The contents of a pod's /etc/resolv.conf, according to its DNS policy.</summary>
/// <param name="Servers">The cluster's DNS servers; without any, pods use the machine's.</param>
/// <param name="Domain">The cluster domain: <c>cluster.local</c>.</param>
/// <param name="ResolverFile">The machine's own settings.</param>
internal sealed record PodDns(IReadOnlyList<string> Servers, string Domain, string ResolverFile = "/etc/resolv.conf")
{
    public string SystemdFile { get; init; } = ResolvConf.SystemdFile;

    public Wire.DNSConfig For(V1Pod pod)
    {
        var dns = new Wire.DNSConfig();
        var ofCluster = pod.Spec.DnsPolicy switch
        {
            "None" or "Default" => false,
            "ClusterFirstWithHostNet" => true,
            _ => pod.Spec.HostNetwork != true,
        };
        if (pod.Spec.DnsPolicy != "None")
            AddMachine(dns, ofCluster && Servers.Count > 0);
        if (ofCluster && Servers.Count > 0)
        {
            dns.Servers.AddRange(Servers);
            if (Domain.Length > 0)
            {
                string[] own = [$"{pod.Metadata.NamespaceProperty}.svc.{Domain}", $"svc.{Domain}", Domain];
                var machine = dns.Searches.Except(own).ToList();
                dns.Searches.Clear();
                dns.Searches.AddRange([.. own, .. machine]);
            }
            dns.Options.Clear();
            dns.Options.Add("ndots:5");
        }
        if (pod.Spec.DnsConfig is { } given)
            AddOwn(dns, given);
        return dns;
    }

    private void AddMachine(Wire.DNSConfig dns, bool searchesOnly)
    {
        foreach (var words in File.Exists(ResolverFile) ? ResolvConf.Read(ResolverFile, SystemdFile) : [])
        {
            switch (words.FirstOrDefault())
            {
                case "nameserver" when words.Length > 1 && !searchesOnly:
                    dns.Servers.Add(words[1]);
                    break;
                case "search":
                    dns.Searches.Clear();
                    dns.Searches.AddRange(words.Skip(1).Where(w => w != "."));
                    break;
                case "options":
                    dns.Options.AddRange(words.Skip(1));
                    break;
            }
        }
    }

    private static void AddOwn(Wire.DNSConfig dns, V1PodDNSConfig own)
    {
        dns.Servers.AddRange((own.Nameservers ?? []).Except(dns.Servers).ToList());
        dns.Searches.AddRange((own.Searches ?? []).Except(dns.Searches).ToList());
        var given = (own.Options ?? []).Select(option => option.Value is { Length: > 0 } value ? $"{option.Name}:{value}" : option.Name);
        // The last of each name counts.
        var options = dns.Options.Concat(given).Reverse().DistinctBy(option => option.Split(':')[0]).Reverse().ToList();
        dns.Options.Clear();
        dns.Options.AddRange(options);
    }
}
