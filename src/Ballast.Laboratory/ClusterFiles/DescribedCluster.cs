using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Etcd;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.ClusterFiles;

/// <summary>What a cluster's file says beyond the flags of <c>up</c>, and what of that one machine cannot follow.</summary>
public sealed class DescribedCluster
{
    private readonly List<string> _omissions = [];

    /// <exception cref="ClusterException">A file that it names cannot be read.</exception>
    internal DescribedCluster(ClusterFile file)
    {
        File = file;
        Cluster = Followed(file);
        _ = RegistrySettings.FilesOf(file.Registries);
        foreach (var password in file.BgpPasswords)
            _ = password.Copy;
        if (file.Given.Contains("ssh") || file.Hosts.Any(host => host.Ssh != new SshSettings($"{host.Address}")))
            _omissions.Add("ssh, since the hosts are on this machine");
        if (NamesHosts && file.Given.Contains("controlPlaneEndpoint") && file.Laboratory.LoadBalancer != "external")
            _omissions.Add($"the endpoint {file.Cluster.ControlPlaneEndpoint}: load balancers of up stand in for it");
        if (file.Packages.Count > 0)
            _omissions.Add("packages, since the hosts share this machine's");
        if (file.Ingress?.Address is { } address)
            _omissions.Add($"the ingress's address {address}: it gets one of this cluster's pool");
        var settings = new[] { HostRole.ControlPlane, HostRole.Worker }
            .Select(role => file.SettingsOf(EntryOf(new("", role, "::1", ""))))
            .ToList();
        if (settings.Exists(host => host.CriSocket is not null))
            _omissions.Add("criSocket: each host has a containerd of its own");
        if (settings.Exists(host => host.KubeletArguments.Any(IsAboutAddresses)))
            _omissions.Add("the kubelet's node-ip and address: the hosts have other addresses");
    }

    public bool NamesHosts => File.Hosts.Count > 0;

    /// <summary>One sentence each.</summary>
    public IEnumerable<string> Omissions => _omissions.Select(what => $"not applied: {what}");

    internal ClusterFile File { get; }

    /// <summary>The file's, without what cannot work here.</summary>
    internal ClusterConfiguration Cluster { get; }

    /// <summary>Null if the file names no hosts.</summary>
    internal Topology? Topology =>
        !NamesHosts ? null
        : File.Hosts.Any(host => host.Role == ClusterFileRole.Etcd) ? Clusters.Topology.External
        : Clusters.Topology.Stacked;

    internal bool IsDualStack => $"{Cluster.PodSubnet}{Cluster.ServiceSubnet}".Contains(',', StringComparison.Ordinal);

    /// <summary>A cluster that is about to be made, with the file's hosts and settings.</summary>
    /// <exception cref="ClusterException">There is no room for them.</exception>
    internal ClusterSpec New(ClusterSpec spec, ISteps steps)
    {
        if (NamesHosts && spec.Topology != Topology)
            throw new ClusterException("--topology cannot be combined with a file that has hosts: their roles say where etcd runs", 2);
        spec = new FileEndpoint(File).New(WithSettings(NamesHosts ? new NamedHosts(File).New(spec) : spec, kept: null), steps);
        WarnOfNetwork(spec, steps);
        if (File.LoadBalancerServices.Pool.Count > 0 && (!spec.RunsContainers || spec is { HasRoutedZones: true, HasBgp: false }))
            steps.Warn("not applied: the pool of loadBalancerServices needs containers, and either one subnet or bgp");
        var hosts = IPNetwork.Parse($"{spec.Network}.{spec.Subnet}.0/24");
        foreach (var range in $"{Cluster.PodSubnet},{Cluster.ServiceSubnet}".Split(',').Select(text => IPNetwork.Parse(text)))
        {
            if (range.Contains(hosts.BaseAddress) || hosts.Contains(range.BaseAddress))
                throw new ClusterException($"the file's network {range} overlaps {hosts}, where up has its hosts: choose another range", 2);
        }
        return spec;
    }

    /// <summary>A cluster that exists, with the hosts that are to join and leave it.</summary>
    /// <exception cref="ClusterException">The file differs in what cannot be changed.</exception>
    /// <param name="keepsFlags">False if it has never come up: the settings of its kubelets may be the reason.</param>
    internal ClusterSpec Existing(ClusterSpec spec, ISteps steps, bool keepsFlags = true)
    {
        var wanted = WithSettings(NamesHosts ? new NamedHosts(File).Changed(spec) : spec, keepsFlags ? spec : null);
        if (Fixed(wanted).Except(Fixed(spec)).Concat(Fixed(spec).Except(Fixed(wanted))).FirstOrDefault() is { } line)
            throw new ClusterException($"the cluster \"{spec.Name}\" and the file differ in \"{line.Trim()}\", which cannot be changed", 2)
            {
                Hint = "choose another --name, or delete this cluster first",
            };
        wanted = new FileEndpoint(File).Existing(wanted, steps);
        WarnOfNetwork(wanted, steps);
        if (!keepsFlags)
            return wanted;
        if ((Cluster.KubeletConfiguration, Cluster.ProxyConfiguration) != (spec.FromFile?.Kubelet, spec.FromFile?.Proxy))
            steps.Warn("not applied: a changed KubeletConfiguration or KubeProxyConfiguration, which only a new cluster takes");
        if (
            spec.Hosts.Where(host => !Flags(spec.SettingsOf(host)).SequenceEqual(Flags(WithSettings(spec, null).SettingsOf(host)))).ToList()
            is [_, ..] old
        )
            steps.Warn($"not applied: changed kubeletExtraArgs, since {string.Join(", ", old.Select(host => host.Name))} keep their own");
        return wanted;

        static string[] Fixed(ClusterSpec of) =>
            ClusterConfiguration
                .Components.Aggregate(of.Configuration.WithoutSeparateSettings() with { Volumes = [], Variables = [] }, (all, component) =>
                    all.With(component, [])
                )
                .Render()
                .Split('\n');

        static IEnumerable<KeyValuePair<string, string>> Flags(HostConfiguration host) =>
            host.KubeletArguments.Where(flag => flag.Key != "register-with-taints");
    }

    private void WarnOfNetwork(ClusterSpec spec, ISteps steps)
    {
        if (Cluster.Bgp is not null && !spec.HasBgp)
            steps.Warn("not applied: bgp needs a router, which a cluster has with --routed-zones");
        if (Cluster.WireGuard == WireGuardStage.Require && !spec.RunsContainers)
            steps.Warn("not applied: networks.encryption, since pods are hollow");
    }

    /// <summary>The registries' settings, the BGP passwords and the patches, before a host starts.</summary>
    internal void WriteFiles(ClusterHost host, HostPaths paths, ISteps steps)
    {
        if (host.Role == HostRole.LoadBalancer)
            return;
        var passwords = File.BgpPasswords.Select(password => password.Copy);
        List<HostFile> files = host.IsNode ? [.. RegistrySettings.FilesOf(File.Registries, paths.Root)] : [];
        var copies = new CopiedFiles(paths);
        copies.Write(files);
        foreach (var unused in copies.Except(files.Select(file => file.Path)))
            copies.Remove(unused);
        // Not among the copies, because BGP outlasts its key in the file.
        foreach (var password in host.IsNode ? passwords : [])
            AtomicFile.Write(Path.Join(paths.Root, password.Path), password.Text, password.Mode);
        var patches = File.SettingsOf(EntryOf(host)).Patches;
        if (Path.Exists(paths.KubeletFlags) && patches?.AreKeptOn(paths) == false)
            steps.Warn($"not applied: the changed patches of {host.Name}; ballast upgrade apply rolls out those of manifests");
        patches?.KeepOn(paths);
    }

    /// <summary>Its entry in the file; for a host that the file only counts, one that gets the defaults of its role.</summary>
    internal ClusterFileHost EntryOf(ClusterHost host) =>
        new NamedHosts(File).EntryOf(host.Name)
        ?? File.WithDefaults(
            new()
            {
                Address = host.IPAddress,
                Ssh = new(""),
                Role = host.FileRole,
            }
        );

    private static bool IsAboutAddresses(KeyValuePair<string, string> flag) => flag.Key is "node-ip" or "address";

    private bool IsEtcdOfMachines(KeyValuePair<string, string> flag) => NamesHosts && flag.Key is "etcd-servers" or EtcdOverride.Flag;

    private ClusterSpec WithSettings(ClusterSpec spec, ClusterSpec? kept)
    {
        var kubelets = spec.Hosts.Where(host => host.IsNode).ToDictionary(host => host.Name, KubeletOf);
        var (kubelet, proxy) = kept is null
            ? (Cluster.KubeletConfiguration, Cluster.ProxyConfiguration)
            : (kept.FromFile?.Kubelet, kept.FromFile?.Proxy);
        // The file may be this cluster's own export, which must not take its etcd away.
        var flags = Cluster.ApiServerArguments.Where(flag =>
            !IsEtcdOfMachines(flag) || kept?.Configuration.ApiServerArguments.Contains(flag) == true
        );
        return spec with { FromFile = new((Cluster with { ApiServerArguments = [.. flags] }).Render(), kubelet, proxy, kubelets) };

        KubeletFlags KubeletOf(ClusterHost host)
        {
            if (kept?.Hosts.Any(other => other.Name == host.Name) == true)
                return kept.FromFile?.Kubelets.GetValueOrDefault(host.Name) ?? new([], HasOwnTaints: false);
            var settings = File.SettingsOf(EntryOf(host) with { Zone = null });
            return new([.. settings.KubeletArguments.Where(flag => !IsAboutAddresses(flag))], settings.HasOwnTaints);
        }
    }

    private ClusterConfiguration Followed(ClusterFile file)
    {
        var cluster = AddonPhase.Without(file.SkipPhases, file.Cluster);
        var defaults = new ClusterConfiguration();
        if (file.SkipPhases.Any(phase => phase != "addon/coredns"))
            _omissions.Add("skipPhases, except for addon/coredns");
        if (cluster.ProxyDisabled || cluster.PodNetworkDisabled)
            _omissions.Add("proxy.disabled and podNetwork.disabled: the hosts here need Ballast's own network");
        if (cluster.ApiPort != ClusterConfiguration.DefaultPort)
            _omissions.Add($"the API servers' port {cluster.ApiPort}: it is {ClusterConfiguration.DefaultPort} here");
        if (cluster.ExternalEtcd is not null && file.Hosts.All(host => host.IsNode))
            _omissions.Add("etcd.external: your etcd is not touched, and this cluster has its own");
        foreach (var flag in cluster.ApiServerArguments.Where(IsEtcdOfMachines).DistinctBy(flag => flag.Key))
            _omissions.Add($"{flag.Key}: a file with hosts does not point this cluster at another etcd");
        if (cluster.Volumes.Count > 0)
            _omissions.Add("a disk for each host: the paths of extraVolumes are this machine's, and all control planes share them");
        if (cluster.Fencing is { PowersOff: true })
            _omissions.Add("the command or webhook of fencing, which would power your machines off: the hosts here use watchdogs");
        if (cluster.Dns.CoreDnsImage is not null)
            _omissions.Add("names outside the cluster through CoreDNS: its pods reach nothing beyond this machine");
        var isIPv6 = new[] { cluster.PodSubnet, cluster.ServiceSubnet }.Any(ranges =>
            ranges.Split(',')[0].Contains(':', StringComparison.Ordinal)
        );
        if (isIPv6)
            _omissions.Add("networks that begin with an IPv6 range: the hosts here have IPv4 first, so up chooses the ranges");
        return cluster with
        {
            ControlPlaneEndpoint = "",
            VirtualAddress = null,
            ProxyDisabled = false,
            PodNetworkDisabled = false,
            ExternalEtcd = null,
            Fencing = cluster.Fencing is { } fencing ? new(fencing.Enabled) : null,
            ApiServerArguments = [.. cluster.ApiServerArguments.Where(flag => flag.Key != "secure-port")],
            PodSubnet = isIPv6 ? defaults.PodSubnet : cluster.PodSubnet,
            ServiceSubnet = isIPv6 ? defaults.ServiceSubnet : cluster.ServiceSubnet,
        };
    }
}
