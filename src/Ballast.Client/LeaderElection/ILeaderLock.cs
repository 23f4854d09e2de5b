namespace Ballast.Client.LeaderElection;

/// <summary>The object that candidates compete for. Used by one elector, one call at a time.</summary>
public interface ILeaderLock
{
    /// <summary>This candidate; unique among all processes, past and future.</summary>
    string Identity { get; }

    /// <summary>The object's namespace and name: <c>kube-system/kube-scheduler</c>.</summary>
    string Description { get; }

    /// <summary>The record now, or null if the object does not exist.</summary>
    Task<LeaderElectionRecord?> GetAsync(CancellationToken cancel);

    /// <summary>Creates the object; throws if someone else created it first.</summary>
    Task CreateAsync(LeaderElectionRecord record, CancellationToken cancel);

    /// <summary>Replaces the record that the last call here saw or wrote; throws if it has changed since.</summary>
    Task UpdateAsync(LeaderElectionRecord record, CancellationToken cancel);

    /// <summary>
    /// Completes when the record may have changed since the last call here. Only a hint: it may fire spuriously, and if changes cannot be
    /// observed it waits until cancelled.
    /// </summary>
    Task WaitForChangeAsync(CancellationToken cancel);

    /// <summary>Records an event on the object: <c>became leader</c>, <c>stopped leading</c>.</summary>
    void RecordEvent(string what);
}
