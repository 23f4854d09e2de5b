namespace Ballast.Laboratory.Rehearsals;

/// <summary>A point of a rehearsal at which the copy is looked at.</summary>
/// <param name="When">For findings.</param>
internal sealed record Stage(string When)
{
    /// <summary>This build runs the backup, with the version and the flags that the cluster has.</summary>
    public static Stage Restored { get; } = new("with this build");

    public static Stage Upgraded { get; } = new("in the upgrade");

    public static Stage TakenBack { get; } = new("on the way back");
}
