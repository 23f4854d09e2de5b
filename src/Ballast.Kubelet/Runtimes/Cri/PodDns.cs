using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Pods;
using k8s.Models;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>The contents of a pod's /etc/resolv.conf, according to its DNS policy.</summary>
/// <param name="Servers">The cluster's DNS servers; without any, pods use the machine's.</param>
/// <param name="Domain">The cluster domain: <c>cluster.local</c>.</param>
/// <param name="ResolverFile">The machine's own settings.</param>
internal sealed record PodDns(IReadOnlyList<string> Servers, string Domain, string ResolverFile = "/etc/resolv.conf")
{
    // What glibc and musl can take.
    private const int MostServers = 3;
    private const int MostSearches = 32;
    private const int LongestSearch = 253;
    private const int LongestSearchLine = 2048;

    public string SystemdFile { get; init; } = ResolvConf.SystemdFile;

    /// <param name="warn">Is told the reason and the message of each event.</param>
    public Wire.DNSConfig For(V1Pod pod, Action<string, string>? warn = null)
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
        else if (ofCluster)
            warn?.Invoke(
                "MissingClusterDNS",
                $"pod: \"{pod.Described}\". kubelet does not have ClusterDNS IP configured and cannot create Pod using \"ClusterFirst\" "
                    + "policy. Falling back to \"Default\" policy."
            );
        AddOwn(dns, pod.Spec.DnsConfig ?? new());
        Limit(dns, message => warn?.Invoke("DNSConfigForming", message));
        return dns;
    }

    private static void Limit(Wire.DNSConfig dns, Action<string> warn)
    {
        var room = LongestSearchLine + 1;
        if (Keep(dns.Servers, dns.Servers.Take(MostServers)) is { } servers)
            warn($"Nameserver limits were exceeded, some nameservers have been omitted, the applied nameserver line is: {servers}");
        var fitting = dns.Searches.Take(MostSearches).Where(s => s.Length <= LongestSearch).TakeWhile(s => (room -= s.Length + 1) >= 0);
        if (Keep(dns.Searches, fitting) is { } searches)
            warn($"Search Line limits were exceeded, some search paths have been omitted, the applied search line is: {searches}");
    }

    /// <summary>Returns what is left as a line; null if that is all.</summary>
    private static string? Keep(IList<string> all, IEnumerable<string> wanted)
    {
        var kept = wanted.ToList();
        var before = all.Count;
        all.Clear();
        kept.ForEach(all.Add);
        return kept.Count < before ? string.Join(' ', kept) : null;
    }

    private void AddMachine(Wire.DNSConfig dns, bool searchesOnly)
    {
        // An empty --resolv-conf says that pods must not get the machine's. Without any, the runtime would copy them.
        if (ResolverFile.Length == 0 && !searchesOnly)
        {
            dns.Servers.Add("127.0.0.1");
            dns.Searches.Add(".");
        }
        foreach (var words in File.Exists(ResolverFile) ? ResolvConf.Read(ResolverFile, SystemdFile) : [])
        {
            switch (words.FirstOrDefault())
            {
                case "nameserver" when words.Length > 1 && !searchesOnly:
                    dns.Servers.Add(words[1]);
                    break;
                case "search":
                    dns.Searches.Clear();
                    dns.Searches.AddRange(words.Skip(1).Where(w => w != ".").Select(w => w.TrimEnd('.')));
                    break;
                case "options":
                    dns.Options.AddRange(words.Skip(1));
                    break;
            }
        }
    }

    private static void AddOwn(Wire.DNSConfig dns, V1PodDNSConfig own)
    {
        Keep(dns.Servers, dns.Servers.Union(own.Nameservers ?? []));
        Keep(dns.Searches, dns.Searches.Union(own.Searches ?? []));
        var given = (own.Options ?? []).Select(option => option.Value is { Length: > 0 } value ? $"{option.Name}:{value}" : option.Name);
        // The last of each name counts.
        var options = dns.Options.Concat(given).Reverse().DistinctBy(option => option.Split(':')[0]).Reverse().ToList();
        dns.Options.Clear();
        dns.Options.AddRange(options);
    }
}
