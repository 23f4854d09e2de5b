using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>One host's own settings: kubeadm's <c>nodeRegistration</c> and <c>localAPIEndpoint</c>.</summary>
public sealed record HostConfiguration
{
    /// <summary>The node's name; empty for the machine's.</summary>
    public string Name { get; init; } = "";

    /// <summary>Where this host's servers listen; null for its first address.</summary>
    public IPAddress? AdvertiseAddress { get; init; }

    /// <summary>Flags of the kubelet; each wins over the one of the same name.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> KubeletArguments { get; init; } = [];

    /// <summary>Those that its <c>node-ip</c> names, if it has that flag.</summary>
    public IEnumerable<string> NodeIPs =>
        (KubeletArguments.LastOrDefault(flag => flag.Key == "node-ip").Value?.Split(',', StringSplitOptions.TrimEntries) ?? []).Except([
            "",
            "::",
            "0.0.0.0",
        ]);

    /// <summary>The zone that its kubelet registers; null for none.</summary>
    public string? Zone =>
        KubeletArguments
            .Where(flag => flag.Key == "node-labels")
            .SelectMany(flag => flag.Value.Split(',', StringSplitOptions.TrimEntries))
            .Select(label => label.Split('=', 2))
            .LastOrDefault(label => label is [ClusterFileHost.ZoneLabel, _])
            ?[1];

    /// <summary>What runs its ordinary pods; null until that is decided.</summary>
    public PodRuntime? Runtime { get; init; }

    public bool RunsContainers => Runtime == PodRuntime.Containerd;

    /// <summary>A container runtime that the machine already has, <c>unix:///PATH</c>; null for a containerd of the host's own.</summary>
    public string? CriSocket { get; init; }

    /// <summary>A folder with upstream's release archives, from which missing programs are installed; null for none.</summary>
    public string? Archives { get; init; }

    /// <summary>Checks whose failure is only a warning.</summary>
    public IReadOnlyList<string> IgnorePreflightErrors { get; init; } = [];

    /// <summary>Whether the node's taints were named, even as none. A control plane then does not get the usual one.</summary>
    public bool HasOwnTaints { get; init; }

    /// <summary>The port that this host's API server was asked to have; null for the cluster's.</summary>
    public int? BindPort { get; init; }

    /// <summary>Null for those that the host has kept, if any.</summary>
    public HostPatches? Patches { get; init; }

    /// <summary>As kubeadm and the kubelet take it: a machine's name may have capitals, and a Node's may not.</summary>
    public static string NodeName(string given) => given.Trim().ToLowerInvariant();

    /// <summary>For a host that runs only etcd.</summary>
    /// <exception cref="ClusterException">Containers were asked for.</exception>
    internal HostConfiguration WithoutPods() =>
        RunsContainers
            ? throw new ClusterException("this host is to run only etcd, and no pods: leave out --runtime", 2)
            : this with
            {
                Runtime = PodRuntime.Hollow,
            };

    /// <param name="document">An InitConfiguration or a JoinConfiguration.</param>
    /// <param name="endpoint">Its <c>localAPIEndpoint</c>.</param>
    /// <param name="folder">What the path of the patches is relative to; null for the working directory.</param>
    internal static HostConfiguration From(ConfigurationField document, ConfigurationField endpoint, string? folder = null)
    {
        var registration = document["nodeRegistration"];
        const string NoImages = "no image is pulled for the control plane";
        registration["imagePullPolicy"].Ignore(NoImages, "IfNotPresent", "Never");
        registration["imagePullSerial"].Ignore(NoImages, "true");
        registration["name"].Check(name => NameRules.DnsSubdomain(NodeName(name)));
        registration["criSocket"]
            .Check(socket =>
                socket.StartsWith('/') || socket.StartsWith("unix:///", StringComparison.Ordinal)
                    ? []
                    : ["should be like unix:///run/crio/crio.sock"]
            );
        document["timeouts"].IgnoreTimeouts();
        var taints = string.Join(',', registration["taints"].Items().Select(Taint));
        var arguments = registration["kubeletExtraArgs"].Arguments();
        return new()
        {
            Name = NodeName(registration["name"].Text() ?? ""),
            CriSocket = registration["criSocket"].Text(),
            KubeletArguments = taints.Length == 0 ? arguments : [new("register-with-taints", taints), .. arguments],
            HasOwnTaints = registration["taints"].IsSet,
            IgnorePreflightErrors = registration["ignorePreflightErrors"].Texts(),
            AdvertiseAddress = Address(endpoint["advertiseAddress"]),
            BindPort = ClusterChecks.ApiPort(endpoint["bindPort"]),
            Patches = HostPatches.In(document["patches"]["directory"], folder),
        };
    }

    private static string Taint(ConfigurationField taint)
    {
        taint["key"].Check(NameRules.QualifiedName);
        taint["value"].Check(NameRules.LabelValue);
        taint["timeAdded"].Ignore("the time is that of the registration");
        var key = taint["key"].Required("dedicated");
        var effect = taint["effect"].Required("NoSchedule");
        _ = taint["effect"].OneOf("NoSchedule", "PreferNoSchedule", "NoExecute");
        return $"{key}={taint["value"].Text()}:{effect}";
    }

    // 0.0.0.0 asks for the machine's own address, as leaving the field out does.
    private static IPAddress? Address(ConfigurationField field)
    {
        if (field.Text() is not { } text || text == "0.0.0.0")
            return null;
        if (ClusterChecks.Address(text) is { IsIPv6Multicast: false } address && address.GetAddressBytes() is not [>= 224, _, _, _])
            return address;
        field.Refuse($"is \"{text}\", but should be an IP address of this machine; leave it out for that of the default route");
        return null;
    }
}
