using Ballast.Apply.AddOns;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Tests.Plans;

public sealed class AddOnPlannerTests
{
    private static Survey Running => Scene.Running("cp1 w1");

    [Fact]
    public void A_new_node_has_its_images_before_pods_are_moved_to_it()
    {
        var missing = new Dictionary<string, IReadOnlyList<ImageArchive>> { ["cp1"] = [], ["w2"] = [new("/shop.tar")] };
        var survey = Running.Add("w2").Drop("w1").Pruned with { AddOns = new() { MissingImages = missing } };
        Assert.Equal("Install w2; JoinWorker w2; LoadImages w2; Remove w1", survey.Steps);
    }

    [Fact]
    public void Charts_come_between_two_rounds_of_manifests_and_releases_go_last()
    {
        var survey = With(Release(ReleaseChange.Uninstall), Release(ReleaseChange.Install))
            .WithCluster(cluster => cluster with { ManifestChanges = ["secret/a created"] }) with
        {
            Prune = PruneScope.Releases,
        };
        Assert.Equal(
            [StepAction.PrepareCharts, StepAction.Chart, StepAction.Manifests, StepAction.RemoveChart],
            survey.Plan.Steps.Select(step => step.Action)
        );
    }

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 0)]
    [InlineData(false, false, 0)]
    public void An_upgrade_that_deletes_data_needs_prune(bool holdsData, bool prunes, int problems)
    {
        var plan = (
            With(Release(ReleaseChange.Upgrade) with { Losses = [new("x/y", holdsData)] }) with
            {
                Prune = prunes ? PruneScope.Data : PruneScope.All & ~PruneScope.Data,
            }
        ).Plan;
        Assert.Equal(problems, plan.Problems.Count);
        Assert.Contains("x/y", plan.Problems.Concat(plan.Steps.Select(step => step.Description)).Single(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_release_that_somebody_else_works_on_keeps_no_host_from_joining()
    {
        var survey = With(Release(ReleaseChange.Pending)).Add("w2");
        Assert.Equal("Install w2; JoinWorker w2", survey.Steps);
        Assert.Contains("helm rollback shop", Assert.Single(survey.Plan.Skipped), StringComparison.Ordinal);
    }

    [Fact]
    public void A_chart_that_is_refused_holds_up_the_other_charts_but_no_host()
    {
        var survey = With(Release(ReleaseChange.Refused) with { Detail = "no helm" }, Release(ReleaseChange.Uninstall)).Pruned;
        Assert.Equal(["release default/shop: no helm"], survey.Plan.Problems);
        Assert.Equal("Install w2; JoinWorker w2", survey.Add("w2").Steps);
        Assert.EndsWith("release default/shop: no helm", Assert.Single(survey.Add("w2").Plan.Skipped), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(PruneScope.Hosts, "Remove w1")]
    [InlineData(PruneScope.Releases, "")]
    [InlineData(PruneScope.Data, "")]
    [InlineData(PruneScope.Releases | PruneScope.Data, "RemoveChart")]
    public void Prune_removes_only_what_it_names(PruneScope scope, string steps) =>
        Assert.Equal(
            steps,
            (With(Release(ReleaseChange.Uninstall) with { Losses = [new("a/b")] }).Drop("w1") with { Prune = scope }).Steps
        );

    private static ReleaseFacts Release(ReleaseChange change) => new(new("default", "shop"), change);

    private static Survey With(params ReleaseFacts[] releases) => Running with { AddOns = new() { Releases = releases } };
}
