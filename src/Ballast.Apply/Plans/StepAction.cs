using System.Text.Json.Serialization;

namespace Ballast.Apply.Plans;

/// <summary>The kind of a step, for programs that read a plan. What a step does is its <see cref="PlanStep.Work"/>.</summary>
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

    /// <summary>Puts back what an interrupted change has broken.</summary>
    Undo,
    TrustIssuer,
}
