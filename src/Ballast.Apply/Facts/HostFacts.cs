using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Moves;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Status;
using Ballast.Admin.Upgrades;

namespace Ballast.Apply.Facts;

/// <summary>What a machine says of itself.</summary>
internal sealed record HostFacts
{
    public string HostName { get; init; } = "";

    /// <summary>Whether the address that the file gives it is one of its own.</summary>
    public bool HasAddress { get; init; } = true;

    public DateTimeOffset Now { get; init; }

    /// <summary>The hashes of its cluster's CAs, or of etcd's on a host of etcd: none on an empty machine, two in a rotation.</summary>
    public IReadOnlyList<string> Authorities { get; init; } = [];

    /// <summary>Null until it has a kubelet.</summary>
    public JoinedAs? Setup { get; init; }

    public Unfinished Unfinished { get; init; }

    /// <summary>It has been set up, but its kubelet does not run.</summary>
    public bool IsStopped { get; init; }

    /// <summary><c>reset --force</c> could not stop its pods, and it has not rebooted since.</summary>
    public bool HasAbandonedPods { get; init; }

    /// <summary>The version of Ballast that its kubelet runs; null if that is unknown.</summary>
    public string? Build { get; init; }

    /// <summary>How it differs from what this build renders for it.</summary>
    public IReadOnlyList<HostChange> Changes { get; init; } = [];

    /// <summary>Null unless a change of it was interrupted.</summary>
    public UnconfirmedFacts? Unconfirmed { get; init; }

    /// <summary>The static pods that fail their probes. They are asked only if the host needs an upgrade.</summary>
    public IReadOnlyList<string> Unready { get; init; } = [];

    /// <summary>The new minor version of etcd that is installed, and that its member would start with; null if there is none.</summary>
    public string? PendingEtcd { get; init; }

    /// <summary>Null on a host of etcd, and on one that could not be compared with the file.</summary>
    public HostEndpointFacts? Endpoint { get; init; }

    /// <summary>Null if its BGP is as the file says.</summary>
    public BgpFacts? Bgp { get; init; }

    public IReadOnlyList<string> MissingPackages { get; init; } = [];

    /// <summary>Of the file's <c>packages</c>.</summary>
    public IReadOnlyList<string> MissingExtraPackages { get; init; } = [];

    /// <summary>The copied files, such as those for registries, that are not as the cluster's file says.</summary>
    public IReadOnlyList<string> StaleFiles { get; init; } = [];

    /// <summary>Null if it takes none.</summary>
    public BackupSetup? Backups { get; init; }

    public EtcdFacts Etcd { get; init; } = new([], HasMember: false, HasCaKey: false);

    /// <summary>Null unless it has a member with a leader.</summary>
    public EtcdHistory? EtcdHistory { get; init; }

    /// <summary>Null if it has joined at the file's address.</summary>
    public MoveFacts? Move { get; init; }

    /// <summary>Null unless it is a worker with a load balancer.</summary>
    public KnownServers? KnownServers { get; init; }

    public int ApiPort { get; init; } = ClusterConfiguration.DefaultPort;

    /// <summary>Null unless it is a control plane.</summary>
    public SharedKeys? Keys { get; init; }

    public MonitoringFacts Monitoring { get; init; } = new();

    public IReadOnlyList<string> Problems { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];

    public bool IsEmpty => Setup is null && Authorities.Count == 0 && Unfinished == Unfinished.Nothing;

    public bool IsFinished => Setup is not null && Unfinished == Unfinished.Nothing;

    public IReadOnlyList<HostChange> Needing(Remedy remedy) => [.. Changes.Where(change => change.Remedy == remedy)];

    public bool Has(ChangeKind kind) => Changes.Any(change => change.Kind == kind);

    public HostFacts With(IEnumerable<PreflightFinding> findings)
    {
        // The plan installs that package before anything needs it.
        findings = findings.Where(finding =>
            finding.Check != WireGuardCheck.Name || !MissingExtraPackages.Contains(WireGuardCheck.Userspace)
        );
        var sentences = findings.ToLookup(finding => finding.IsError, finding => $"[{finding.Check}] {finding.Sentence}");
        return this with { Problems = [.. Problems, .. sentences[true]], Warnings = [.. Warnings, .. sentences[false]] };
    }
}

internal sealed record JoinedAs(string Name, string Address, ClusterFileRole Role);

/// <summary>All that a control plane needs to take backups.</summary>
/// <param name="Key">Null for whichever key the cluster has, or else a new one.</param>
/// <param name="S3Credentials">Null for a folder, or for the machines' instance role.</param>
internal sealed record BackupSetup(BackupSettings Settings, string? Key, string? S3Credentials)
{
    public override string ToString() => Settings.ToString();
}

/// <summary>What was begun on a host. The host itself keeps this, so that any later run can finish it.</summary>
internal enum Unfinished
{
    Nothing,
    Init,
    Join,

    /// <summary>The member that an external etcd begins with. Like the others, it is unfinished until a cluster uses it.</summary>
    FirstMember,

    /// <summary>The three parts of a restore: a control plane with the backup's CAs, its data, and its new addresses.</summary>
    RestoreInit,
    RestoreData,
    RestoreAddresses,
}
