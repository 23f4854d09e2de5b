using Ballast.Admin;
using Ballast.Apply.Charts;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>The part of a plan that is about images, charts and manifests.</summary>
internal sealed class AddOnPlanner(Survey survey)
{
    private const int MostLosses = 20;

    private readonly AddOnFacts _facts = survey.AddOns;

    /// <summary>Whether its steps make every release match the file.</summary>
    public bool IsComplete => !Skipped(areHostsChanging: true).Any();

    private List<string> Refusals =>
        [
            .. With(ReleaseChange.Refused).Select(facts => $"release {facts.Release}: {facts.Detail}"),
            .. from facts in With(ReleaseChange.Install, ReleaseChange.Upgrade)
            where !survey.Prunes(facts.Needs)
            let change = facts.Change == ReleaseChange.Install ? "install" : "upgrade"
            select $"release {facts.Release}: its {change} would delete {Named(facts.Losses)}; if that is meant, add --prune=data",
        ];

    /// <param name="areHostsChanging">A chart's trouble is then no problem of the plan, which may be a repair.</param>
    public IEnumerable<string> Problems(bool areHostsChanging) => [.. _facts.Problems, .. areHostsChanging ? [] : Refusals];

    public IEnumerable<string> Warnings() =>
        [
            .. _facts.Warnings,
            .. from facts in With(ReleaseChange.Uninstall)
            where !survey.Prunes(facts.Needs)
            let flag = facts.Needs.HasFlag(PruneScope.Data) ? "--prune=releases,data" : "--prune=releases"
            select $"release {facts.Release} has left the file, but is kept: {flag} uninstalls it{Consequences(facts)}",
            .. from facts in _facts.Releases
            where facts.IgnoredDefinitions.Count > 0
            select $"release {facts.Release}: its crds/ differ from the cluster's {string.Join(", ", facts.IgnoredDefinitions)}; to apply them, add \"crds: apply\"",
        ];

    public IEnumerable<string> Skipped(bool areHostsChanging) =>
        [
            .. _facts.Skipped,
            .. Refusals.Where(_ => areHostsChanging).Select(refusal => $"charts and manifests are left as they are, because of {refusal}"),
            .. from facts in With(ReleaseChange.Uninstall)
            where survey.Prunes(facts.Needs) && With(ReleaseChange.Pending).Any()
            select $"release {facts.Release} is not uninstalled while another is pending",
            .. from facts in With(ReleaseChange.Pending)
            select $"release {facts.Release} is left as it is: somebody else's Helm has it in {facts.Detail}; if that has died, run "
                + $"helm rollback {facts.Release.Name} --namespace {facts.Release.Namespace}",
        ];

    public IEnumerable<PlanStep> Images() =>
        from host in survey.Hosts
        let missing = _facts.MissingImages.GetValueOrDefault(host.Name, [])
        where missing.Count > 0
        select new PlanStep(
            host.Name,
            StepAction.LoadImages,
            $"Load {string.Join(", ", missing.Select(image => Path.GetFileName(image.Path)))}",
            AddOnWork.LoadImagesAsync
        )
        {
            Pace = Pace.Parallel,
        };

    /// <summary>
    /// A chart may need a Secret of the manifests, and the manifests a kind of a chart, so those are applied twice. Releases go late,
    /// because an operator has to see the deletion of its resources, but before their namespaces. If one part is refused, an object that
    /// moves there must stay where it is, so nothing is done.
    /// </summary>
    public IEnumerable<PlanStep> Steps()
    {
        if (Refusals.Count > 0)
            yield break;
        // A release that somebody else works on may be the one that is to take objects over.
        var leaving = With(ReleaseChange.Uninstall)
            .Where(facts => survey.Prunes(facts.Needs) && !With(ReleaseChange.Pending).Any())
            .ToList();
        var last = leaving.Count > 0 ? _facts.PrunedLast : [];
        var manifests = Manifests(last);
        var changes = With(ReleaseChange.Install, ReleaseChange.Upgrade).ToList();
        if (manifests is not null && changes.Count > 0)
            yield return new("", StepAction.PrepareCharts, "Apply those of the manifests that need no chart", AddOnWork.PrepareChartsAsync);
        foreach (var facts in changes)
            yield return Step(facts, StepAction.Chart, $"{facts.Change} the release {facts.Release}: {facts.Detail}");
        if (manifests is not null)
            yield return new("", StepAction.Manifests, manifests, AddOnWork.Manifests(isBeforeUninstalls: leaving.Count > 0));
        foreach (var facts in leaving)
            yield return Step(facts, StepAction.RemoveChart, $"Uninstall the release {facts.Release}");
        if (last.Count > 0)
            yield return new(
                "",
                StepAction.Manifests,
                $"Apply the manifests: {string.Join(", ", last)}",
                AddOnWork.Manifests(isBeforeUninstalls: false)
            );
    }

    private static PlanStep Step(ReleaseFacts facts, StepAction action, string description) =>
        new("", action, description + Consequences(facts), AddOnWork.Release(facts))
        {
            Diff =
            [
                .. facts
                    .Diff.Concat(
                        facts.Hooks.Select(hook =>
                            facts.WhyNoHooks is null ? $"{hook} runs as a hook" : $"{hook} is a hook, and is skipped"
                        )
                    )
                    .Select(UntrustedText.Printable),
            ],
        };

    private static string Consequences(ReleaseFacts facts)
    {
        var hooks = string.Join(", ", facts.Hooks);
        var skipped = facts.WhyNoHooks is { } why ? $"; its hooks ({hooks}) are skipped, because {why}" : null;
        return UntrustedText.Printable(
            (facts.Losses.Count > 0 ? $", which deletes {Named(facts.Losses)}" : "")
                + (skipped ?? (facts is { Change: ReleaseChange.Uninstall, Hooks.Count: > 0 } ? $"; its delete hooks run: {hooks}" : ""))
        );
    }

    private static string Named(IReadOnlyList<Loss> losses) =>
        string.Join(", ", losses.OrderByDescending(loss => loss.HoldsData).Take(MostLosses).Select(loss => loss.What))
        + (losses.Count > MostLosses ? $" and {losses.Count - MostLosses} more" : "");

    private IEnumerable<ReleaseFacts> With(params ReleaseChange[] changes) =>
        _facts.Releases.Where(facts => changes.Contains(facts.Change));

    private string? Manifests(IReadOnlyList<string> except) =>
        survey.Cluster?.ManifestChanges.Except(except).ToList() is [_, ..] changes ? $"Apply the manifests: {string.Join(", ", changes)}"
        : survey is { Cluster: null, Manifests: > 0 }
            ? $"Apply the manifests{(survey.Restore is null ? "" : ", and prune what has left them")}"
        : null;
}
