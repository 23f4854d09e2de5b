namespace Ballast.Admin.Hosts;

/// <summary>One way in which a host differs from what is rendered for it.</summary>
/// <param name="Text">For people. Decisions go by <paramref name="Kind"/>.</param>
/// <param name="Subject">The path, unit, certificate or field that it is about.</param>
public sealed record HostChange(ChangeKind Kind, string Text, string Subject = "")
{
    /// <summary>Empty if it concerns none in particular.</summary>
    public string Component { get; init; } = "";

    /// <summary>For a lost file: once that is back, a later step of the same run has to restart its component.</summary>
    public bool LeadsToRestart { get; init; }

    public Remedy Remedy =>
        Kind switch
        {
            ChangeKind.Missing or ChangeKind.Mode or ChangeKind.Disabled or ChangeKind.Certificate => Remedy.Repair,
            ChangeKind.KubeletSetting or ChangeKind.StoredKubeletSetting => Remedy.RestartKubelet,
            ChangeKind.Patches or ChangeKind.UnusedFile or ChangeKind.UnusedBuild => Remedy.CleanUp,
            ChangeKind.Kept or ChangeKind.Blocked or ChangeKind.Held => Remedy.None,
            _ => Remedy.Upgrade,
        };
}

public enum ChangeKind
{
    Missing,
    Mode,
    Disabled,

    /// <summary>It is missing, or has other names.</summary>
    Certificate,
    Program,
    Image,
    KubernetesVersion,
    EtcdVersion,

    /// <summary>Any other flag or field of a component.</summary>
    Setting,
    KubeletSetting,

    /// <summary>Only the copy of those settings that the cluster keeps for the nodes that join.</summary>
    StoredKubeletSetting,

    /// <summary>The copy that the host keeps of its patches.</summary>
    Patches,
    UnusedFile,
    UnusedBuild,

    /// <summary>An administrator has chosen otherwise, which is respected.</summary>
    Kept,

    /// <summary>It is asked for, and cannot be done.</summary>
    Blocked,

    /// <summary>Something is missing that only an administrator can bring back. Until then, nothing on the host is restarted.</summary>
    Held,
}

/// <summary>What removes a difference, in the order in which <c>apply</c> does it.</summary>
public enum Remedy
{
    None,

    /// <summary>Nothing restarts.</summary>
    Repair,

    /// <summary>Static pods restart. For another program the kubelet does too, and the node is drained.</summary>
    Upgrade,
    RestartKubelet,

    /// <summary>Only once the host is healthy, since a rollback needs what this replaces.</summary>
    CleanUp,
}
