using Ballast.Admin;
using Ballast.Apply.AddOns;
using Ballast.Apply.Agent;
using Ballast.Apply.Charts;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Steps;

/// <summary>Carries out the steps of the <see cref="AddOnPlanner"/>.</summary>
internal sealed class AddOnSteps(AddOnSet addOns, IHostDriver hosts, Survey survey, Plan plan, IApplyProgress progress)
{
    private ApplyManifests Manifests => addOns.Manifests with { Charts = survey.AddOns.Holdings };

    public Task RunAsync(PlanStep step, CancellationToken cancel) =>
        step.Action switch
        {
            StepAction.LoadImages => LoadImagesAsync(step.Host, cancel),
            StepAction.PrepareCharts => hosts.ControlPlane.AskAsync(Manifests with { IsBeforeCharts = true }, cancel),
            StepAction.Manifests => ApplyManifestsAsync(step, cancel),
            _ => ApiFailures.TranslateAsync(() => ChangeAsync(step.Release!, cancel)),
        };

    private async Task LoadImagesAsync(string host, CancellationToken cancel)
    {
        foreach (var archive in survey.AddOns.MissingImages[host])
            await hosts.LoadImagesAsync(host, archive.Path, cancel);
    }

    /// <summary>The plan of a restore cannot know yet what will be kept.</summary>
    private async Task ApplyManifestsAsync(PlanStep step, CancellationToken cancel)
    {
        var outcome = await hosts.ControlPlane.AskAsync(Manifests with { IsBeforeUninstalls = step.IsBeforeUninstalls }, cancel);
        foreach (var warning in outcome.Warnings.Except(plan.Warnings))
            progress.Warn("", warning);
    }

    private async Task<bool> ChangeAsync(ReleaseFacts facts, CancellationToken cancel)
    {
        using var cluster = new ChartCluster(await hosts.KubeconfigAsync(cancel));
        var steps = new ReleaseSteps(addOns.Store, cluster);
        await (
            facts.Change == ReleaseChange.Uninstall
                ? steps.UninstallAsync(facts, cancel)
                : steps.InstallAsync(addOns.Charts.First(chart => chart.Release == facts.Release), facts, cancel)
        );
        return true;
    }
}
