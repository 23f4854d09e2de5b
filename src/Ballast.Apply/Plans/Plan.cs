using System.Text.Json.Serialization;
using Ballast.Apply.Facts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Plans;

/// <summary>What would make the cluster match the file. With any problem, nothing of it is done.</summary>
/// <param name="Skipped">Hosts that are left as they are, although they may not match the file; a sentence each.</param>
public sealed record Plan(
    IReadOnlyList<PlanStep> Steps,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<string> Skipped
)
{
    /// <summary>What will be down, a sentence each. That needs a confirmation.</summary>
    public IReadOnlyList<string> Outages { get; init; } = [];

    /// <summary>Those of <see cref="Skipped"/> that are about add-ons.</summary>
    internal IReadOnlyList<string> SkippedAddOns { get; init; } = [];

    /// <summary>What every control plane is to have; null for no backups.</summary>
    internal BackupSetup? Backups { get; init; }

    /// <summary>What every monitor is to have; null for no monitoring.</summary>
    internal MonitorSetup? Monitoring { get; init; }
}

/// <param name="Host">Empty for the cluster as a whole.</param>
public sealed record PlanStep(string Host, StepAction Action, string Description)
{
    /// <summary>What the cluster is to forget, for <see cref="StepAction.Forget"/> and <see cref="StepAction.Remove"/>.</summary>
    internal KnownHost? Known { get; init; }

    /// <summary>What changes in a release, or a host's updates, a line each; null for other steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Diff { get; init; }

    /// <summary>For <see cref="StepAction.Chart"/> and <see cref="StepAction.RemoveChart"/>.</summary>
    internal ReleaseFacts? Release { get; init; }

    /// <summary>For <see cref="StepAction.Manifests"/>.</summary>
    internal bool IsBeforeUninstalls { get; init; }

    internal HostWork? Maintenance { get; init; }

    /// <summary>Steps of one kind run side by side only if they agree in this.</summary>
    internal string? Batch { get; init; }
}

[JsonConverter(typeof(JsonStringEnumConverter<StepAction>))]
public enum StepAction
{
    Install,

    /// <summary>Takes the etcd member or the Node of a machine that is gone out of the cluster.</summary>
    Forget,
    Revoke,

    /// <summary>Drains a host and resets it.</summary>
    Remove,
    StartEtcd,
    Init,
    Restore,
    JoinEtcd,
    JoinControlPlane,
    JoinWitness,
    JoinWorker,
    UpgradeEtcd,
    UpgradeControlPlane,
    UpgradeWorker,
    ConfigureKubelet,
    Label,
    Backups,
    Manifests,
    InstallMonitoring,
    TrustMonitors,
    Monitoring,
    RemoveMonitoring,
    CopyEtcdKey,
    AddEtcdMember,
    UseEtcdMembers,
    StoreEtcdMembers,
    RemoveEtcdMember,
    LoadImages,
    PrepareCharts,
    Chart,
    RemoveChart,

    /// <summary>Patches or reboots a control plane, a host of etcd or a witness.</summary>
    MaintainControlPlane,
    MaintainWorker,
    AbortMaintenance,

    /// <summary>Stores the file's endpoint as one that is served too.</summary>
    AddEndpoint,
    UpdateEndpoint,

    /// <summary>Makes it the endpoint, and the old one an additional one.</summary>
    SwitchEndpoint,
    RetireEndpoint,
    RemoveEndpoint,
    ConfigureBgp,
    StoreBgp,
    EncryptSecrets,
    RecordNodeAddresses,
    VerifyKubelets,

    /// <summary>Writes what a host has lost, and restarts nothing.</summary>
    Repair,
    CleanUp,

    /// <summary>Gives a control plane the keys of the rotations that it has missed.</summary>
    UpdateKeys,
    PrepareMove,
    Move,
    MoveWorker,
    WireGuard,
}
