using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.Proxy.Kernel;
using k8s.Models;

namespace Ballast.Proxy.Policies;

/// <summary>The pods that network policies apply to, at one moment, with their addresses.</summary>
internal sealed class PolicyPods
{
    private readonly ILookup<string, V1Pod> _byNamespace;
    private readonly ILookup<V1Pod, IPAddress> _addresses;
    private readonly IReadOnlyList<V1Namespace> _namespaces;
    private readonly Dictionary<V1Pod, ILookup<(string Name, string Protocol), int>> _ports = new(ReferenceEqualityComparer.Instance);

    public PolicyPods(IEnumerable<V1Pod> pods, IReadOnlyList<V1Namespace> namespaces, string node)
    {
        All = [.. pods.Where(HasOwnNetwork)];
        Local = All.Where(pod => pod.Spec.NodeName == node).ToLookup(pod => pod.Namespace());
        Remote = All.Where(pod => pod.Spec.NodeName != node);
        _byNamespace = All.ToLookup(pod => pod.Namespace());
        _namespaces = namespaces;
        // An address can be given to a new pod while the API still shows the old one. Another node cannot claim that of a pod here.
        _addresses = All.OrderBy(pod => pod.Spec.NodeName != node)
            .ThenBy(pod => pod.DeletionTimestamp() is not null)
            .ThenByDescending(pod => pod.CreationTimestamp())
            .SelectMany(ReportedAddresses, (pod, address) => (pod, address))
            .DistinctBy(claim => claim.address)
            .ToLookup(claim => claim.pod, claim => claim.address, (IEqualityComparer<V1Pod>)ReferenceEqualityComparer.Instance);
    }

    public IReadOnlyList<V1Pod> All { get; }

    /// <summary>This node's pods, by namespace.</summary>
    public ILookup<string, V1Pod> Local { get; }

    /// <summary>The pods of other nodes.</summary>
    public IEnumerable<V1Pod> Remote { get; }

    public IEnumerable<IPAddress> AddressesOf(V1Pod pod) => _addresses[pod];

    /// <summary>The numbers of a pod's ports by their names. Worked out once, because thousands of rules may ask.</summary>
    public ILookup<(string Name, string Protocol), int> NamedPortsOf(V1Pod pod)
    {
        if (_ports.TryGetValue(pod, out var known))
            return known;
        var ports =
            from container in (pod.Spec.Containers ?? []).Concat(pod.Spec.InitContainers?.Where(c => c.RestartPolicy == "Always") ?? [])
            from port in container.Ports ?? []
            where port.Name is not null && Parsed.Port(port.ContainerPort) is not null
            select (Key: (port.Name, Parsed.Protocol(port.Protocol)), port.ContainerPort);
        return _ports[pod] = ports.Distinct().ToLookup(port => port.Key, port => port.ContainerPort);
    }

    /// <summary>The pods of this node that the policy applies to.</summary>
    public IEnumerable<V1Pod> Subjects(V1NetworkPolicy policy) => Matching(Local[policy.Namespace()], policy.Spec.PodSelector);

    /// <summary>The pods that a peer of a policy in this namespace stands for.</summary>
    public IEnumerable<V1Pod> Peers(string ns, V1NetworkPolicyPeer peer) =>
        peer switch
        {
            { NamespaceSelector: { } spaces } => Matching(
                Matching(_namespaces, spaces).SelectMany(n => _byNamespace[n.Name()]),
                peer.PodSelector
            ),
            { PodSelector: { } selector } => Matching(_byNamespace[ns], selector),
            _ => [],
        };

    /// <summary>Most updates of a pod change nothing that a policy looks at.</summary>
    public static bool Differ(V1Pod was, V1Pod now) =>
        HasOwnNetwork(was) != HasOwnNetwork(now)
        || was.DeletionTimestamp() != now.DeletionTimestamp()
        || !ReportedAddresses(was).SequenceEqual(ReportedAddresses(now))
        || !Client.Json.Same(was.Labels(), now.Labels());

    private static bool HasOwnNetwork(V1Pod pod) =>
        pod is { Spec: { HostNetwork: not true, NodeName.Length: > 0 } } && pod.Status?.Phase is not ("Succeeded" or "Failed");

    private static IEnumerable<IPAddress> ReportedAddresses(V1Pod pod) => Parsed.Addresses(pod.Status?.PodIPs?.Select(ip => ip.Ip));

    private static IEnumerable<T> Matching<T>(IEnumerable<T> items, V1LabelSelector? selector)
        where T : IMetadata<V1ObjectMeta>
    {
        try
        {
            var parsed = selector is null ? LabelSelector.Everything : LabelSelector.From(selector);
            return items.Where(item => parsed.Matches(item.Metadata.Labels));
        }
        catch (StatusException)
        {
            // Older API servers stored invalid selectors. They select nothing.
            return [];
        }
    }
}
