using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Ballast.Admin.LoadBalancers;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.Configuration;
using Ballast.Etcd;

namespace Ballast.Admin.Configuration;

/// <summary>Where a file has the settings that a <see cref="ClusterFile"/> has keys of its own for.</summary>
internal sealed record ClusterPlaces(
    ConfigurationField Endpoint,
    ConfigurationField Pods,
    ConfigurationField Services,
    ConfigurationField DnsDomain,
    ConfigurationField Dns
);

/// <summary>
/// Whether the values of a ClusterConfiguration can work. Only for a user's file: what a cluster has stored must always open.
/// </summary>
internal sealed class ClusterChecks(ConfigurationField document, ClusterConfiguration cluster)
{
    private const int MostNodeBits = 16;

    /// <summary>What listens on a control plane beside the API server.</summary>
    private static readonly int[] TakenPorts =
    [
        2379,
        2380,
        2381,
        HostBalancer.Port,
        HostBalancer.StatusPort,
        10249,
        10250,
        10256,
        10257,
        10259,
        10261,
    ];

    public ClusterPlaces Places { get; init; } =
        new(
            document["controlPlaneEndpoint"],
            document["networking"]["podSubnet"],
            document["networking"]["serviceSubnet"],
            document["networking"]["dnsDomain"],
            document[DnsSettings.Field]
        );

    /// <summary>kubeadm accepts networks that overlap, so its own files only get a warning.</summary>
    public bool RefusesOverlap { get; init; }

    public void Run()
    {
        Names();
        Networks();
        foreach (var (field, problem) in DnsChecks.Problems(cluster))
            Places.Dns[field].Refuse(problem);
        if (DnsChecks.WhyUnused(cluster) is { } unused)
            Places.Dns.Warn(unused);
        if (NodeRestrictionFlag.Warning(cluster) is { } unrestricted)
            document["apiServer"]["extraArgs"].Warn(unrestricted);
        if (cluster.ApiServerArguments.Contains(new("anonymous-auth", "false")))
            document["apiServer"]["extraArgs"].Warn("anonymous-auth=false makes the API server's probes and join fail");
        foreach (var (component, field) in ClusterDocument.Sections)
        {
            Flags(component, document[field]["extraArgs"]);
            Volumes(document[field]["extraVolumes"]);
            Variables(document[field]["extraEnvs"]);
        }
        Flags("etcd", document["etcd"]["local"]["extraArgs"]);
        Variables(document["etcd"]["local"]["extraEnvs"]);
    }

    /// <summary>Null if it is absent or wrong.</summary>
    public static int? ApiPort(ConfigurationField field)
    {
        if (field.Number() is not { } port || port == 0)
            return null;
        if (port is < 1 or > 65535)
            field.Refuse($"is {port}, but should be a port from 1 to 65535");
        else if (TakenPorts.Contains(port))
            field.Refuse($"is {port}, but should be none of the ports that the other components have: {string.Join(", ", TakenPorts)}");
        else
            return port;
        return null;
    }

    /// <summary>Null for the short forms that .NET also takes, such as 10.1, which are slips here.</summary>
    public static IPAddress? Address(string text) =>
        IPAddress.TryParse(text, out var address) && (address.AddressFamily != AddressFamily.InterNetwork || $"{address}" == text)
            ? address
            : null;

    private void Names()
    {
        var local = document["etcd"]["local"];
        foreach (
            var name in new[] { document["apiServer"]["certSANs"], local["serverCertSANs"], local["peerCertSANs"] }.SelectMany(f =>
                f.Items()
            )
        )
        {
            if (name.Required("api.example.com") is var text && !IsHost(text.StartsWith("*.", StringComparison.Ordinal) ? text[2..] : text))
                name.Refuse($"is \"{text}\", but should be an IP address, or a DNS name like api.example.com or *.example.com");
        }
        if (cluster.ControlPlaneEndpoint.Length > 0 && (!IsHost(cluster.EndpointHost) || cluster.EndpointHost is "0.0.0.0" or "::"))
            Places.Endpoint.Refuse("should be NAME:6443 or ADDRESS:6443 that other hosts can reach, without https://");
        if (!IsHost(cluster.DnsDomain))
            Places.DnsDomain.Refuse($"is \"{cluster.DnsDomain}\", but should be a DNS name like cluster.local");
        // It becomes a name in every kubeconfig.
        if (cluster.ClusterName.Any(char.IsControl))
            document["clusterName"].Refuse("must be one line, like kubernetes");
    }

    // Less strict than the API: certificates have been issued for names with capitals and underscores.
    private static bool IsHost(string text) =>
        Address(text) is not null || (text.All(char.IsAscii) && Uri.CheckHostName(text) == UriHostNameType.Dns);

    private void Networks()
    {
        var pods = Ranges(cluster.PodSubnet);
        var services = Ranges(cluster.ServiceSubnet);
        var flags = cluster.ControllerManagerArguments;
        foreach (var range in pods.Where(_ => flags.LastOrDefault(flag => flag.Key == "allocate-node-cidrs").Value != "false"))
        {
            var node = NodePrefix(range);
            if (range.PrefixLength > node)
                Places.Pods.Refuse(
                    $"{range} is smaller than the /{node} that each node gets: use /{node - 8}, which has room for 256 nodes, "
                        + "or set node-cidr-mask-size in controllerManager.extraArgs"
                );
            else if (node - range.PrefixLength > MostNodeBits)
                Places.Pods.Refuse($"{range} has more than 65,536 node ranges of /{node}: use /{node - MostNodeBits} or a smaller range");
        }
        foreach (var range in services.Where(range => !cluster.DnsDisabled && Bits(range) - range.PrefixLength < 4))
            Places.Services.Refuse($"{range} has no tenth address, which DNS takes: use /{Bits(range) - 4} or a larger range");
        foreach (var range in pods.Where(pod => services.Any(other => pod.Contains(other.BaseAddress) || other.Contains(pod.BaseAddress))))
        {
            var field = Places.Pods.IsSet || !RefusesOverlap ? Places.Pods : Places.Services;
            Action<string> report = RefusesOverlap ? field.Refuse : field.Warn;
            report($"{range} overlaps serviceSubnet {cluster.ServiceSubnet}: a pod and a Service may get the same address");
        }
        if (services.Any(service => pods.All(pod => Bits(pod) != Bits(service))))
            Places.Pods.Warn($"{cluster.PodSubnet} lacks an IP family of serviceSubnet, whose Services will have no endpoints");
    }

    private int NodePrefix(IPNetwork range)
    {
        var isIPv6 = Bits(range) == 128;
        return Flag(isIPv6 ? "node-cidr-mask-size-ipv6" : "node-cidr-mask-size-ipv4") ?? Flag("node-cidr-mask-size") ?? (isIPv6 ? 64 : 24);

        int? Flag(string name) =>
            int.TryParse(
                cluster.ControllerManagerArguments.LastOrDefault(flag => flag.Key == name).Value,
                CultureInfo.InvariantCulture,
                out var bits
            )
            && bits > 0
                ? bits
                : null;
    }

    private static int Bits(IPNetwork range) => range.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6 ? 128 : 32;

    private static IPNetwork[] Ranges(string text) => [.. text.Split(',').Select(range => IPNetwork.Parse(range))];

    private static void Flags(string component, ConfigurationField list)
    {
        foreach (var (name, value) in list.ArgumentFields())
        {
            var text = value.Text() ?? "";
            if (name.Any(c => c == '=' || char.IsWhiteSpace(c)))
                value.Refuse($"\"{name}\" is not the name of a flag: write name and value apart");
            else if (name == "bind-address" && Address(text) is null)
                value.Refuse($"bind-address is \"{text}\", but should be an IP address like 0.0.0.0");
            else if ((component, name) is ("kube-apiserver", "bind-address") && text is not ("0.0.0.0" or "::"))
                value.Warn($"every control plane's API server will listen on {text} only, but is sought at its host's own address");
            else if (
                component != "kube-apiserver"
                && (name == "secure-port" || (name == "bind-address" && IPAddress.IsLoopback(Address(text)!)))
            )
                value.Warn($"its probes follow this {name}, but the dashboard and monitoring will not reach {component}");
            else if ((component, name) is ("kube-apiserver", "secure-port"))
                _ = ApiPort(value);
            else if ((component, name) is ("kube-apiserver", EtcdOverride.Flag) && EtcdOverrideChecks.ProblemOf(text) is { } problem)
                value.Refuse(problem);
            else if ((component, name) is ("etcd", "data-dir"))
                value.Warn("restores and reset do not follow this flag: set etcd.local.dataDir instead");
        }
    }

    private static void Volumes(ConfigurationField list)
    {
        var names = new HashSet<string?>();
        var paths = new HashSet<string?>();
        foreach (var volume in list.Items())
        {
            var host = volume["hostPath"].Text()?.TrimEnd('/');
            var mount = volume["mountPath"].Text()?.TrimEnd('/');
            volume["name"].Check(name => NameRules.DnsLabel(name));
            if (!names.Add(volume["name"].Text()))
                volume["name"].Refuse("another volume has this name: choose a new one");
            if (!paths.Add(mount))
                volume["mountPath"].Refuse("another volume has this path: choose a new one");
            else if (host != mount && host is not null)
                volume["mountPath"]
                    .Warn(
                        $"the component runs on the host: its flags and variables get {host} for {mount}, "
                            + "but a path inside a file must be the host's"
                    );
        }
    }

    private static void Variables(ConfigurationField list)
    {
        foreach (var name in list.Items().Select(item => item["name"]))
            name.Check(text => text.All(c => c is > ' ' and <= '~' and not '=') ? [] : ["should be a name like HTTPS_PROXY"]);
    }
}
