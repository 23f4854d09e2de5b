using Ballast.Admin.ApplySets;

namespace Ballast.Apply.Agent;

/// <summary>Applies the file's manifests, and prunes what has left them.</summary>
/// <param name="Files">The text of each, by its path on the operator's machine.</param>
/// <param name="Prune">Whether objects go too that take data along.</param>
internal sealed record ApplyManifests(IReadOnlyList<KeyValuePair<string, string>> Files, bool DryRun, bool Prune) : Request<ManifestOutcome>
{
    public ChartHoldings Charts { get; init; } = new();

    /// <inheritdoc cref="ManifestSet.IsBeforeUninstalls"/>
    public bool IsBeforeUninstalls { get; init; }

    /// <summary>Only apply what needs no chart, and prune nothing.</summary>
    public bool IsBeforeCharts { get; init; }

    protected override async Task<ManifestOutcome> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var set = new ManifestSet(api, ManifestFiles.Parse(Files), agent.Steps, agent.Time)
        {
            PrunesData = Prune,
            Charts = Charts,
            IsBeforeUninstalls = IsBeforeUninstalls,
        };
        if (IsBeforeCharts)
        {
            await set.PrepareForChartsAsync(cancel);
            return new([], []);
        }
        var all = await set.RunAsync(DryRun, cancel);
        var changed = all.Where(change => change.Action is not (ManifestAction.Unchanged or ManifestAction.Kept));
        var pruned = all.Where(change => change.Action == ManifestAction.Pruned).ToList();
        return new([.. changed.Select(change => change.ToString())], [.. ManifestChange.Warnings(all)])
        {
            Pruned = [.. pruned.Select(change => change.Id)],
            PrunedLast = [.. pruned.Where(change => change.IsPrerequisite).Select(change => $"{change}")],
        };
    }
}

/// <param name="Changes">What has changed, or would.</param>
/// <param name="Warnings">What has left the manifests, and holds data.</param>
internal sealed record ManifestOutcome(IReadOnlyList<string> Changes, IReadOnlyList<string> Warnings)
{
    public IReadOnlyList<ObjectId> Pruned { get; init; } = [];

    /// <summary>Those of the changes that wait if a release is uninstalled in the same run.</summary>
    public IReadOnlyList<string> PrunedLast { get; init; } = [];
}
