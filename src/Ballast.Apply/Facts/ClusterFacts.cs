using Ballast.Admin.Configuration;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.Apply.Facts;

/// <summary>What a control plane says of its cluster.</summary>
internal sealed record ClusterFacts
{
    public string Name { get; init; } = "";

    public string Endpoint { get; init; } = "";

    /// <summary>Null if it has only the file's endpoint.</summary>
    public EndpointFacts? Endpoints { get; init; }

    public IReadOnlyList<string> Authorities { get; init; } = [];

    public IReadOnlyList<KnownHost> Hosts { get; init; } = [];

    /// <summary>Their Nodes are deleted, and their certificates still work.</summary>
    public IReadOnlyList<string> FormerNodes { get; init; } = [];

    /// <summary>Its configuration, as the data of <c>kubeadm-config</c>.</summary>
    public IDictionary<string, string>? Stored { get; init; }

    /// <summary>What <c>kubelet-config</c> has.</summary>
    public string? StoredKubelet { get; init; }

    public IReadOnlyList<AppliedFile> History { get; init; } = [];

    /// <summary>The settings that keep a value which the file does not have, a sentence each.</summary>
    public IReadOnlyList<string> Staying { get; init; } = [];

    /// <summary>Whether the file's flags differ from those that the cluster has stored.</summary>
    public bool HasOtherConfiguration { get; init; }

    /// <summary>The file's issuer of service account tokens, if the API servers do not accept that yet.</summary>
    public string? UntrustedIssuer { get; init; }

    /// <summary>Whether its <c>bgp</c> differs from the file's.</summary>
    public bool HasOtherBgp { get; init; }

    public WireGuardStage WireGuard { get; init; }

    /// <summary>The members' client URLs, as the cluster has stored them; null if etcd is on the control planes.</summary>
    public IReadOnlyList<string>? ExternalEtcd { get; init; }

    /// <summary>An extra flag names the API servers' members.</summary>
    public bool OverridesEtcdServers { get; init; }

    /// <summary>What is on record for the approval of kubelets' serving certificates.</summary>
    public IReadOnlyDictionary<string, string> NodeAddresses { get; init; } = new Dictionary<string, string>();

    public bool VerifiesKubelets { get; init; }

    /// <summary>Whether the API servers refuse the certificate of any kubelet.</summary>
    public bool RefusesKubelets { get; init; }

    public bool IsRotatingCas { get; init; }

    /// <summary>False also while a rotation of their key is in progress.</summary>
    public bool AreSecretsEncrypted { get; init; }

    public BackupSettings? Backups { get; init; }

    /// <summary>What applying the file's manifests would change.</summary>
    public IReadOnlyList<string> ManifestChanges { get; init; } = [];

    /// <summary>What the file asks for and a running cluster cannot change.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>A host that the cluster knows: by its Node, its etcd member, or both.</summary>
/// <param name="Address">Empty for a Node that has reported none.</param>
internal sealed record KnownHost(string Name, string Address, ClusterFileRole Role, NodeFacts? Node, MemberFacts? Member)
{
    public bool IsAlive => Node?.IsAlive == true || Member?.IsHealthy == true;
}

/// <param name="IsAlive">It is Ready and its kubelet answers. Ready alone lasts for 50 s after its machine has died.</param>
/// <param name="IsUpgrading">An upgrade has cordoned it, and has not finished.</param>
/// <param name="Managed">Those of its labels and taints that came from the file.</param>
internal sealed record NodeFacts(bool IsAlive, bool IsUpgrading, NodeMetadata Metadata, NodeMetadata Managed)
{
    public bool IsCordoned { get; init; }

    /// <summary>The types of its conditions that are bad.</summary>
    public IReadOnlyList<string> BadConditions { get; init; } = [];

    /// <summary>The volumes that only it can reach.</summary>
    public IReadOnlyList<string> LocalVolumes { get; init; } = [];

    /// <summary>Those of its pods that must not run twice. They are looked up only if it is not alive.</summary>
    public IReadOnlyList<string> StatefulPods { get; init; } = [];
}

internal sealed record MemberFacts(string Id, bool IsHealthy, bool IsLearner)
{
    public bool IsLeader { get; init; }
}
