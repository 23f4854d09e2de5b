using Ballast.Backups.History;
using Ballast.Backups.Undo;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;
using Ballast.Drills.Workloads;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

internal sealed class NamespaceDeleted()
    : Scenario(
        "namespace-deleted",
        "A namespace is deleted with its Helm release: a StatefulSet, its data, a Secret and a custom resource. Undo brings all back."
    )
{
    private static readonly Limit Back = Measure.Until("old data served", "the release was whole, and served its old data").AtMost(60);

    internal override IReadOnlyList<Limit> Limits => [Back, NothingFails, LeadersStay, ApplicationUnharmed];

    internal override async Task PlayAsync(Stage stage)
    {
        var api = stage.Target.Api;
        var host = stage.Up.First;
        Stage.Require(stage.Target.Application is { Answers: true }, "it needs a worker that runs containers");
        Stage.Require(await HelmRelease.KeepsDeletedVolumesAsync(api, stage.Cancel), "the StorageClass local-path keeps no deleted volume");
        var undo = new ClusterUndo(await BackupDamaged.StartChangeLogAsync(stage), api, host, new(), stage, stage.Target.Time);
        var worker = stage.Target.Layout.Hosts.First(candidate => candidate.Name == stage.Target.Workers[0]);
        var release = new HelmRelease(api, $"{stage.Sandbox.Namespace}-shop", stage.Target.Application!.Pod, worker.Address);
        stage.Cleanups.Add("delete the release", () => release.RemoveAsync(CancellationToken.None));
        var data = "";
        await stage.UntilAsync("the release is installed", release.InstallAsync);
        await stage.UntilAsync("it serves its data", async cancel => (data = await release.ReadAsync(cancel)).Length > 0);
        var before = await undo.NowAsync(stage.Cancel);

        stage.Fault($"delete the namespace {release.Namespace}");
        await api.Resources<V1Namespace>().DeleteAsync(null, release.Namespace, null, stage.Cancel);
        var plan = await undo.PlanAsync(ObjectSelection.Parse([$"namespace/{release.Namespace}"]), before, stage.Cancel);
        await undo.RunAsync(plan, stage.Cancel);
        if (plan.Steps.FirstOrDefault(step => step.Problem is not null) is { } failed)
            throw new BreachException(new("undo brings everything back", $"{failed.Object}: {failed.Problem}", []));
        await stage.ExpectAsync(Back, async cancel => await release.ReadAsync(cancel) == data);
    }
}
