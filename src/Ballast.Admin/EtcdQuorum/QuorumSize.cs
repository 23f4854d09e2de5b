namespace Ballast.Admin.EtcdQuorum;

/// <summary>Quorum arithmetic. Learners do not count.</summary>
/// <param name="Voters">Members with a vote.</param>
/// <param name="Healthy">Voters that respond and have a leader.</param>
public sealed record QuorumSize(int Voters, int Healthy)
{
    /// <summary>Voters that could not be queried in time, so their health is unknown.</summary>
    public int Unknown { get; init; }

    /// <summary>Some voters answer, and none of them sees a leader. Others that were only slow would have elected one.</summary>
    public bool IsLeaderless { get; init; }

    /// <summary>How many have to agree to a write.</summary>
    public int Needed => Voters / 2 + 1;

    /// <summary>For a sentence: <c>2 are needed</c>.</summary>
    public string AreNeeded => Needed == 1 ? "1 is needed" : $"{Needed} are needed";

    /// <summary>Whether writes are possible.</summary>
    public bool Holds => Voters > 0 && Healthy >= Needed;

    /// <summary>Whether writes are possible, as far as anyone knows.</summary>
    public bool MayHold => Voters > 0 && !IsLeaderless && Healthy + Unknown >= Needed;

    /// <summary>How many more may fail before writes stop.</summary>
    public int MayFail => Math.Max(0, Healthy - Needed);

    /// <summary>What is wrong, with the numbers; null if every member is healthy.</summary>
    public string? Problem =>
        IsLeaderless && Unknown >= Needed
            ? $"etcd has no quorum: {Unknown} of {Voters} members are silent, and the rest see no leader; "
                + "writes are refused, unless the silent ones are only cut off from here"
        : !MayHold ? $"etcd has no quorum: {Healthy} of {Voters} members answer, {AreNeeded}; writes are refused"
        : !Holds ? $"whether etcd has a quorum is unknown: {Unknown} of {Voters} members could not be asked in time"
        : Healthy < Voters ? $"etcd: {Healthy} of {Voters} members answer; {MayFail} more may fail"
        : null;

    /// <summary>Without one voter.</summary>
    /// <param name="healthy">Whether that one is healthy.</param>
    public QuorumSize Without(bool healthy) => new(Voters - 1, Healthy - (healthy ? 1 : 0));

    /// <summary>Why a voter must not be removed now, with the numbers; null if it may.</summary>
    /// <param name="name">Its name, for the sentence.</param>
    /// <param name="healthy">Whether it is healthy.</param>
    public string? RefusalToRemove(string name, bool healthy)
    {
        var after = Without(healthy);
        return Voters == 1 ? $"{name} is the only member: without it all data is gone"
            : !Holds ? $"{Healthy} of {Voters} members are healthy and {AreNeeded}: without a quorum etcd can change nothing"
            : !after.Holds
                ? $"{Healthy} of {Voters} members are healthy: without {name} {after.Healthy} of {after.Voters} would be, and "
                    + $"{after.AreNeeded}, so writes would stop"
            : null;
    }
}
