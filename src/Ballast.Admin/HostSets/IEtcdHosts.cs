using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;

namespace Ballast.Admin.HostSets;

/// <summary>
/// The hosts with etcd that can be reached from here, for operations that change its members or their data. Steps needed on other machines
/// are reported to the operator.
/// </summary>
public interface IEtcdHosts
{
    /// <summary>Combined with the restore time to distinguish restored members from other clusters'.</summary>
    string Name { get; }

    /// <summary>The hosts that have a member, or should have one.</summary>
    IReadOnlyList<Host> Hosts { get; }

    /// <summary>The file with the CA that the hosts have.</summary>
    string CaFile { get; }

    /// <summary>Where the API servers keep their objects in etcd.</summary>
    string Prefix { get; }

    /// <summary>The path of the API servers' EncryptionConfiguration; null if they have none.</summary>
    string? EncryptionConfig { get; }

    /// <summary>An admin kubeconfig.</summary>
    string Kubeconfig { get; }

    /// <summary>Where the journal is, and the working folder.</summary>
    string Folder { get; }

    RestoreJournals Journals { get; }

    /// <summary>The options that a follow-up command needs to select the same target, with a leading space; empty if none.</summary>
    string Flags { get; }

    /// <summary>Prevents other commands from changing these hosts until it is disposed.</summary>
    /// <exception cref="ClusterException">Another command holds the lock.</exception>
    IDisposable LockWhileRestoring();

    /// <summary>The members of the quorum that other machines have; none if there is no quorum, or every host is in reach.</summary>
    /// <exception cref="ClusterException">Quorum would be lost without them.</exception>
    Task<IReadOnlyList<MemberStatus>> ElsewhereAsync(CancellationToken cancel);

    /// <summary>Removes those members from the cluster, so that they exit and never continue with the old state.</summary>
    Task RemoveElsewhereAsync(ISteps steps, CancellationToken cancel);

    /// <summary>
    /// If the members are a quorum: the hosts in reach that have yet to join, as after a recovery that was interrupted.
    /// Null if there is no quorum.
    /// </summary>
    /// <exception cref="ClusterException">There is a quorum, so a recovery is not the right action.</exception>
    Task<IReadOnlyList<Host>?> AbsentAsync(CancellationToken cancel);

    /// <summary>Stops every process on the hosts, so that none remembers the old state. Frozen processes are not resumed first.</summary>
    /// <returns>A few words on what was stopped.</returns>
    Task<string> StopAsync(CancellationToken cancel);

    /// <returns>A few words on what was started.</returns>
    string Start();

    /// <summary>Writes the manifest of a host's member if it has none.</summary>
    void EnsureManifest(Host host, IReadOnlyList<(string Name, string PeerUrl)> members);

    /// <summary>Waits until these hosts serve the API again.</summary>
    /// <exception cref="ClusterException">The wait timed out.</exception>
    Task ReadyAsync(ISteps steps, CancellationToken cancel);

    /// <summary>Gives a host a new member, replacing a dead or missing one.</summary>
    Task ReplaceMemberAsync(Host host, ISteps steps, CancellationToken cancel);

    /// <summary>As above, under the change lock.</summary>
    /// <param name="named">The host as the user named it; null for this machine.</param>
    /// <param name="cancel">Stops it; a rerun resumes.</param>
    /// <exception cref="ClusterException">It cannot be reached, its member is healthy, or nobody has a quorum.</exception>
    Task ReplaceMemberAsync(string? named, ISteps steps, CancellationToken cancel);
}
