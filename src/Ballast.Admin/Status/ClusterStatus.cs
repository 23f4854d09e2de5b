using System.Text.Json.Serialization;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Etcd;
using Grpc.Core;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>The current state of a cluster. Parts that could not be queried are empty and listed in <see cref="Problems"/>.</summary>
public sealed record ClusterStatus(string Name, string Topology, string Endpoint, string Kubeconfig)
{
    /// <summary><c>builtin</c>, <c>haproxy</c> or <c>external</c>; empty if unknown.</summary>
    public string LoadBalancer { get; init; } = "";

    /// <summary>Null if the endpoint has none.</summary>
    public VirtualAddressStatus? VirtualAddress { get; init; }

    public IReadOnlyList<HostStatus> Hosts { get; init; } = [];

    public IReadOnlyList<LeaderStatus> Leaders { get; init; } = [];

    public IReadOnlyList<EtcdMemberStatus> Etcd { get; init; } = [];

    public IReadOnlyList<BackendStatus> Backends { get; init; } = [];

    public IReadOnlyList<CertificateStatus> Certificates { get; init; } = [];

    /// <summary>Of the control planes whose files can be read.</summary>
    public IReadOnlyList<EncryptionKeyStatus> EncryptionKeys { get; init; } = [];

    /// <summary>Of each control plane whose files could be read.</summary>
    public IReadOnlyList<SharedKeys> Keys { get; init; } = [];

    public RemediationStatus Remediation { get; init; } = RemediationStatus.None;

    /// <summary>Null if it is off, or was not asked for.</summary>
    public ChangeLogStatus? ChangeLog { get; init; }

    /// <summary>Until a standby has replaced a leader that died or hangs.</summary>
    [JsonIgnore]
    public int FailoverSeconds { get; init; } = FailureBudget.FailoverSeconds;

    /// <summary>How many more failures the cluster can tolerate.</summary>
    public FailureBudget Budget { get; init; } = FailureBudget.None;

    /// <summary>Why the cluster is of no use to its administrator even if every process is healthy; null if nothing shows that.</summary>
    public Damage? Damage { get; init; }

    /// <summary>Those of <see cref="Problems"/> that a host's state and its Node's readiness do not show.</summary>
    public IReadOnlyList<HostProblem> HostProblems { get; init; } = [];

    /// <summary>Those that showed while the status was read. <see cref="HealthChecks"/> derives the others.</summary>
    [JsonIgnore]
    public IReadOnlyList<Problem> Observed { get; init; } = [];

    /// <summary>What is worth knowing, and is no problem. One sentence each.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>One sentence each.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];
}

/// <summary>Objects that the cluster depends on are gone.</summary>
/// <param name="Summary">What is wrong.</param>
/// <param name="Evidence">What shows it.</param>
/// <param name="Command">What to type.</param>
public sealed record Damage(string Summary, string Evidence, string Command);

/// <param name="Role"><c>control-plane</c>, <c>etcd</c>, <c>witness</c>, <c>worker</c>, <c>load-balancer</c>.</param>
/// <param name="Address">Its address.</param>
/// <param name="Zone">Its zone; empty for the load balancer.</param>
/// <param name="State">
/// <c>running</c>, <c>paused</c>, <c>stopped</c>, <c>cut off</c>, or <c>unknown</c> if it could not be asked in time.
/// </param>
/// <param name="Node">
/// The Node's Ready condition: <c>Ready</c>, <c>NotReady</c>, <c>Unknown</c>; empty if the host is not a node or the API cannot be reached.
/// </param>
public sealed record HostStatus(string Name, string Role, string Address, string Zone, string State, string Node)
{
    [JsonIgnore]
    public int ApiPort { get; init; } = ApiServerPort.Default;

    /// <summary>Its API server, as load balancers name it.</summary>
    [JsonIgnore]
    public string Backend => Address.WithPort(ApiPort);

    public IReadOnlyList<ComponentStatus> Components { get; init; } = [];

    /// <summary>The components that should run here, but have no process.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>Running, but unreachable.</summary>
    public const string CutOff = "cut off";

    /// <summary>It has stopped answering, and the reason is not known.</summary>
    public const string Unreachable = "unreachable";

    /// <summary>Whether the component runs and can be reached.</summary>
    public bool Runs(string component) => State == "running" && Components.Any(c => c.Name == component && c.State == "running");
}

/// <param name="Name"><c>kube-apiserver</c>.</param>
/// <param name="ProcessId">The process ID.</param>
/// <param name="State"><c>running</c> or <c>paused</c>.</param>
/// <param name="MemoryBytes">Its share of the memory (PSS).</param>
public sealed record ComponentStatus(string Name, int ProcessId, string State, long MemoryBytes);

/// <param name="Lease"><c>kube-scheduler</c>.</param>
/// <param name="Holder">The current leader; empty if there is none.</param>
/// <param name="RenewedAt">By the leader's clock.</param>
/// <param name="Transitions">How often leadership changed hands.</param>
public sealed record LeaderStatus(string Lease, string Holder, DateTimeOffset? RenewedAt, int Transitions)
{
    private static readonly string[] Always = ["kube-controller-manager", "kube-scheduler"];

    /// <summary>
    /// The status of every component that elects a leader, given the leases of kube-system and the hosts. Backups need not be scheduled.
    /// </summary>
    public static IReadOnlyList<LeaderStatus> Of(IEnumerable<V1Lease> leases, IEnumerable<HostStatus> hosts) =>
        [
            .. Always
                .Concat(hosts.Any(h => h.Components.Any(c => c.Name == BackupSettings.Component)) ? [BackupSettings.Component] : [])
                .Select(name =>
                    leases.FirstOrDefault(l => l.Metadata.Name == name)?.Spec is { } lease
                        ? new LeaderStatus(name, lease.HolderIdentity ?? "", lease.RenewTime, lease.LeaseTransitions ?? 0)
                        : new LeaderStatus(name, "", null, 0)
                ),
        ];
}

/// <param name="Name">The member.</param>
/// <param name="Endpoint">Its client URL.</param>
/// <param name="Healthy">Whether it responded.</param>
/// <param name="Leader">Whether it is the leader.</param>
/// <param name="Revision">Newest revision it has.</param>
/// <param name="DatabaseBytes">Size of its file.</param>
/// <param name="Error">Why it is not healthy; empty if it is.</param>
public sealed record EtcdMemberStatus(
    string Name,
    string Endpoint,
    bool Healthy,
    bool Leader,
    long Revision,
    long DatabaseBytes,
    string Error
)
{
    internal const string SeesNoLeader = "it sees no leader";

    /// <summary>It could not be queried in time, so its health is unknown.</summary>
    public bool Unknown { get; init; }

    /// <summary>etcd's version; empty if the member did not answer.</summary>
    public string Version { get; init; } = "";

    /// <summary>The alarms that the member knows of, in etcd's words.</summary>
    public IReadOnlyList<string> Alarms { get; init; } = [];

    /// <summary>The healthy members that it cannot reach.</summary>
    public IReadOnlyList<string> CutOffFrom { get; init; } = [];

    internal ulong Id { get; private init; }

    /// <summary>The member's own status. A refusal counts as a result too.</summary>
    public static async Task<EtcdMemberStatus> AskAsync(
        EtcdClient etcd,
        string name,
        Uri endpoint,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        try
        {
            var status = await Probe.RunAsync(token => etcd.Maintenance.StatusAsync(endpoint, token), time, cancel);
            return new(
                name,
                endpoint.OriginalString,
                status.Leader != 0,
                status.IsLeader,
                status.Revision,
                status.DatabaseSize,
                status.Leader == 0 ? SeesNoLeader : ""
            )
            {
                Id = status.MemberId,
                Version = status.Version,
                Alarms = [.. status.Errors.Where(e => e.Contains("alarm:", StringComparison.Ordinal)).Select(e => e.Trim())],
            };
        }
        catch (TimeoutException)
        {
            return Unavailable(name, endpoint, "it could not be asked in time") with { Unknown = true };
        }
        catch (Exception refused) when (refused is EtcdException or RpcException)
        {
            return Unavailable(name, endpoint, refused.Message);
        }
    }

    public static EtcdMemberStatus Unavailable(string name, Uri endpoint, string why) =>
        new(name, endpoint.OriginalString, Healthy: false, Leader: false, 0, 0, why);
}

/// <param name="Address">The API server.</param>
/// <param name="State"><c>Ready</c>, <c>NotReady</c>, <c>Down</c>, <c>Unknown</c>.</param>
/// <param name="Connections">The number of active client connections.</param>
public sealed record BackendStatus(string Address, string State, int Connections);
