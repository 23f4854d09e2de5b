namespace Ballast.Client.Remediation;

/// <summary>One of Ballast's own jobs that is due on a host, and is put off.</summary>
/// <param name="Kind"><c>BackupProof</c>.</param>
/// <param name="Remedy">What an operator can do about it.</param>
/// <param name="Since">When it was first put off, by that host's clock.</param>
/// <param name="Time">When the host last said so.</param>
public sealed record DeferredJob(string Kind, string Host, string Reason, string Remedy, DateTimeOffset Since, DateTimeOffset Time)
{
    /// <summary>How often a host repeats it.</summary>
    public static readonly TimeSpan RefreshEvery = TimeSpan.FromMinutes(5);

    /// <summary>A host that is gone, or leads no more, cannot take its entry back.</summary>
    public bool IsCurrent(DateTimeOffset now) => (now - Time).Duration() < 3 * RefreshEvery;

    public override string ToString() => $"{Kind} on {Host} is put off since {Since:u}: {Reason}; try: {Remedy}";
}
