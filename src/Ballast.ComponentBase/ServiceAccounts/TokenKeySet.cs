namespace Ballast.ComponentBase.ServiceAccounts;

/// <summary>The ids of one control plane's service-account keys.</summary>
/// <param name="Replaced">The keys that rotations have replaced, which it may still accept.</param>
public sealed record TokenKeySet(string Signs, IReadOnlyList<string> Accepts, IReadOnlyList<string> Replaced)
{
    /// <summary>True also in a rotation, whose stages keep it so.</summary>
    public bool AgreesWith(TokenKeySet other) => Accepts.Contains(other.Signs) && other.Accepts.Contains(Signs);

    /// <summary>Only if the other names this one's key as replaced. Of keys that merely differ, nobody can say which is right.</summary>
    public bool IsOlderThan(TokenKeySet other) => !AgreesWith(other) && other.Replaced.Contains(Signs) && !Replaced.Contains(other.Signs);
}
