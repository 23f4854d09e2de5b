using Ballast.Admin.ApplySets;
using Ballast.Apply.AddOns;
using Ballast.Apply.Charts;

namespace Ballast.Apply.Facts;

/// <summary>How the nodes' images and the cluster's releases differ from the file.</summary>
internal sealed record AddOnFacts
{
    /// <summary>By node.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<ImageArchive>> MissingImages { get; init; } =
        new Dictionary<string, IReadOnlyList<ImageArchive>>();

    public IReadOnlyList<ReleaseFacts> Releases { get; init; } = [];

    /// <summary>What the manifests were compared with, and are applied with.</summary>
    public ChartHoldings Holdings { get; init; } = new();

    /// <summary>Those changes of the manifests that wait until releases are uninstalled.</summary>
    public IReadOnlyList<string> PrunedLast { get; init; } = [];

    public IReadOnlyList<string> Problems { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>What could not be compared.</summary>
    public IReadOnlyList<string> Skipped { get; init; } = [];
}

internal enum ReleaseChange
{
    Install,
    Upgrade,

    /// <summary>It has left the file.</summary>
    Uninstall,

    /// <summary>Somebody else's Helm works on it, or was killed while it did.</summary>
    Pending,

    /// <summary>It cannot be made what the file says.</summary>
    Refused,
}

internal sealed record ReleaseFacts(ReleaseName Release, ReleaseChange Change)
{
    /// <summary>The chart and its version, the pending status, or why it is refused.</summary>
    public string Detail { get; init; } = "";

    public IReadOnlyList<string> Diff { get; init; } = [];

    public IReadOnlyList<Loss> Losses { get; init; } = [];

    /// <summary>Null unless it is installed or upgraded.</summary>
    public ReleaseContents? Rendered { get; init; }

    /// <summary>The objects that leave it, and that the rest of the file needs.</summary>
    public IReadOnlyList<ClusterObject> Kept { get; init; } = [];

    /// <summary>Those of this change.</summary>
    public IReadOnlyList<ClusterObject> Hooks { get; init; } = [];

    /// <summary>Null if they run.</summary>
    public string? WhyNoHooks { get; init; }

    public IReadOnlyList<DefinitionChange> Definitions { get; init; } = [];

    /// <summary>The names of those in its <c>crds/</c> that differ from the cluster's, and are not applied.</summary>
    public IReadOnlyList<string> IgnoredDefinitions { get; init; } = [];

    /// <summary>What <c>--prune</c> has to allow for it.</summary>
    public PruneScope Needs =>
        (Change == ReleaseChange.Uninstall ? PruneScope.Releases : PruneScope.None)
        | (Losses.Any(loss => loss.HoldsData) ? PruneScope.Data : PruneScope.None);
}
