using Ballast.Apply.Facts;

namespace Ballast.Apply.Charts;

/// <summary>A release as it is, and as the file wants it.</summary>
/// <param name="Facts">Null if it is left alone.</param>
internal sealed record SurveyedRelease(ReleaseName Name, ReleaseHistory History, ReleaseFacts? Facts)
{
    /// <summary>Null if it has left the file.</summary>
    public Chart? Chart { get; init; }

    /// <summary>What the chart calls itself.</summary>
    public string? ChartName
    {
        get => field ?? History.Current?.ChartName;
        init;
    }

    public bool Leaves => Facts?.Change == ReleaseChange.Uninstall;

    /// <summary>Of the revision from which Helm will start.</summary>
    public ReleaseContents Now => (Leaves ? History.Last : History.Current)?.Contents ?? ReleaseContents.None;

    public ReleaseContents Afterwards => Leaves ? ReleaseContents.None : Facts?.Rendered ?? Now;
}
