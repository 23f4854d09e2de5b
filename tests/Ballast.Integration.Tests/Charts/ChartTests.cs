using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Charts;

/// <summary>The <c>charts</c> of a cluster's file, with the real Helm.</summary>
public sealed class ChartTests : IDisposable
{
    private const string Shop = "name: shop, namespace: shop, chart: ./shop";
    private const string Nowhere = "nodeSelector: {such: node}";

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-chart-tests-").FullName;
    private TestCluster _cluster = null!;

    public ChartTests() => ShopChart.Write(Path.Join(_folder, "shop"));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData($"{Shop}", "password is required")]
    [InlineData($"{Shop}, version: 2.0.0, values: {{password: x}}", "its version is 1.0.0, and the file says 2.0.0")]
    [InlineData($"{Shop}, values: {{password: x, hostPID: true}}", "would violate PodSecurity \"baseline:latest\": host namespaces")]
    [InlineData("name: shop, chart: shop, repo: 'http://127.0.0.1:1', version: 1.0.0", "it cannot be fetched")]
    public async Task A_chart_that_cannot_work_is_refused_before_any_host_is_made(string chart, string cause)
    {
        Programs.Require("helm");
        var refused = await Shell.RunAsync(TestCluster.Program, ["up", "-f", Describe(chart), "--data-dir", Path.Join(_folder, "data")]);

        Assert.Equal(1, refused.Code);
        Assert.Contains(cause, refused.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Join(_folder, "data")));
    }

    [Fact]
    public async Task A_release_follows_the_file_from_its_install_to_its_removal()
    {
        Programs.Require("helm");
        await using var cluster = _cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "1");
        await IsInstalledBetweenManifestsAsync();
        await ShowsItsDiffAsync();
        await IsRolledBackAsync();
        await OutlastsAKilledRunAsync();
        await UndoesChangesOfOthersAsync();
        await LeavesOnlyWithPruneAsync();
        await TakesNothingOverUnaskedAsync();
        await DeletesNothingThatTheFileNeedsAsync();
    }

    private async Task IsInstalledBetweenManifestsAsync()
    {
        Directory.CreateDirectory(Path.Join(_folder, "more"));
        Write(
            "more/kustomization.yaml",
            "{namespace: shop, configMapGenerator: [{name: rendered, options: {disableNameSuffixHash: true}}]}"
        );
        Write("values.yaml", "password: first-secret\nclaim: true\n");
        await UpAsync(Describe($"{Shop}, valuesFile: values.yaml", "manifests: [more]"));
        await _cluster.KubectlAsync("-n", "shop", "get", "configmap/rendered", "deployment/shop");

        Write("values.yaml", "\uFEFF# As saved elsewhere.\r\npassword: 'first-secret'\r\nclaim: true\r\n");
        Assert.Contains("Nothing to change.", (await UpAsync(Path.Join(_folder, "cluster.yaml"))).Lines);
        Assert.Equal("deployed", await HistoryAsync());
    }

    private async Task ShowsItsDiffAsync()
    {
        var plan = await UpAsync(WithValues("password: second-secret, replicas: 2"), "--dry-run");
        Assert.Contains("Upgrade the release shop/shop: chart shop 1.0.0", plan.Output, StringComparison.Ordinal);
        Assert.Matches(@"- spec.replicas: 1\s+\+ spec.replicas: 2", plan.Output);
        Assert.Contains("+ stringData.password: (hidden)", plan.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("-secret", plan.Output + plan.Error, StringComparison.Ordinal);
        await _cluster.KubectlAsync("label", "namespace/shop", "pod-security.kubernetes.io/enforce=baseline");
        await RefusedAsync(WithValues("password: x, hostPID: true"), "would violate PodSecurity");
        await RefusedAsync(Describe($"{Shop}, values: {{password: x}}"), "would delete persistentvolumeclaim/shop-data");
        Assert.Equal("deployed", await HistoryAsync());
    }

    private async Task IsRolledBackAsync()
    {
        await RefusedAsync(WithValues($"password: x, {Nowhere}", "timeout: 6s"), "is rolled back to revision 1: pod shop-.*Unschedulable");
        Assert.Equal("superseded failed deployed", await HistoryAsync());
        Assert.DoesNotContain(
            "the release",
            (await UpAsync(Describe($"{Shop}, valuesFile: values.yaml"))).Output,
            StringComparison.Ordinal
        );
    }

    private async Task OutlastsAKilledRunAsync()
    {
        var isPending = TestCluster.EventuallyAsync(
            async () => (await HistoryAsync()).EndsWith("pending-upgrade", StringComparison.Ordinal),
            TimeSpan.FromMinutes(1),
            "Helm waits"
        );
        Assert.True(await _cluster.BallastKilledWhenAsync(isPending, "up", "-f", WithValues($"password: x, {Nowhere}")));
        await TestCluster.EventuallyAsync(
            async () => (await Shell.RunAsync("pgrep", ["-f", "helm upgrade .*--labels=ballast.dev"])).Code == 1,
            TimeSpan.FromSeconds(10),
            "Helm has ended too"
        );
        Assert.Contains("after revision 4 was interrupted", (await UpAsync(WithValues("password: x"))).Output, StringComparison.Ordinal);
        Assert.EndsWith("superseded failed deployed", await HistoryAsync(), StringComparison.Ordinal);

        await RefusedAsync(WithValues($"password: x, {Nowhere}", "timeout: 2s, rollbackOnFailure: false"), "is left as it is");
        Assert.EndsWith("deployed failed", await HistoryAsync(), StringComparison.Ordinal);
        await UpAsync(WithValues("password: x"));
    }

    private async Task UndoesChangesOfOthersAsync()
    {
        await HelmAsync("upgrade", "shop", Path.Join(_folder, "shop"), "--reuse-values", "--set=replicas=0");
        await _cluster.KubectlAsync("-n", "shop", "scale", "deployment/shop", "--replicas=3");
        await UpAsync(WithValues("password: x"));
        Assert.Equal("1", await _cluster.KubectlAsync("-n", "shop", "get", "deployment/shop", "-o", "jsonpath={.spec.replicas}"));
    }

    private async Task LeavesOnlyWithPruneAsync()
    {
        var file = Write("cluster.yaml", "charts: []");
        const string Loss = ", which deletes persistentvolumeclaim/shop-data";
        Assert.Contains($"is kept: --prune=releases,data uninstalls it{Loss}", (await UpAsync(file)).Error, StringComparison.Ordinal);
        await _cluster.KubectlAsync("-n", "shop", "get", "pvc/shop-data");
        Assert.Contains($"Uninstall the release shop/shop{Loss}", (await UpAsync(file, "--prune")).Output, StringComparison.Ordinal);
        Assert.Equal("", await HelmAsync("list", "--short"));
    }

    private async Task TakesNothingOverUnaskedAsync()
    {
        await HelmAsync("install", "shop", Path.Join(_folder, "shop"), "--set=password=theirs");
        Assert.Contains("Nothing to change.", (await UpAsync(Write("cluster.yaml", "charts: []"), "--prune")).Lines);
        await RefusedAsync(WithValues("password: x"), "somebody else has installed a release of this name");
        await _cluster.KubectlAsync("-n", "shop", "create", "secret", "generic", "blog");
        await RefusedAsync(Describe("name: blog, namespace: shop, chart: shop, values: {password: x}"), "Secret \"blog\".*takeOwnership");

        await UpAsync(WithValues("password: x", "takeOwnership: true"));
        Assert.Equal("superseded deployed", await HistoryAsync());
    }

    /// <summary>A claim goes from the manifests to a release, to that release under a new name, and back.</summary>
    private async Task DeletesNothingThatTheFileNeedsAsync()
    {
        const string Claim = """
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: own},
             spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
            """;
        Directory.CreateDirectory(Path.Join(_folder, "any/templates"));
        Write("any/Chart.yaml", "{apiVersion: v2, name: any, version: 1.0.0+b1}");
        Write(
            "any/templates/all.yaml",
            "{apiVersion: v1, kind: Namespace, metadata: {name: own}}\n{{ range .Values.objects }}\n---\n{{ toYaml . }}\n{{ end }}"
        );
        Write("claim.yaml", Claim);
        await UpAsync(Release("old", "", "manifests: [claim.yaml]"));
        var uid = await ClaimAsync();

        const string Stuck =
            "{apiVersion: v1, kind: Pod, metadata: {name: stuck}, spec: {" + Nowhere + ", containers: [{name: a, image: a}]}}";
        await RefusedAsync(Release("old", $"{Claim}, {Stuck}"), "is rolled back");
        Assert.Equal(uid, await ClaimAsync());

        await _cluster.KubectlAsync(
            "-n",
            "own",
            "run",
            "user",
            "--image=a",
            """--overrides={"spec": {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]}}"""
        );
        await UpAsync(Release("old", Claim, timeout: "1m"));
        var renamed = await UpAsync(Release("new", Claim, timeout: "1m"), "--prune", "--dry-run");
        Assert.Contains("persistentvolumeclaim/data leaves the release, and is kept", renamed.Output, StringComparison.Ordinal);
        await UpAsync(Release("new", Claim, timeout: "1m"), "--prune");
        await UpAsync(Release("new", "", "manifests: [claim.yaml]"), "--prune");
        Assert.Equal(uid, await ClaimAsync());

        string Release(string name, string objects, string more = "", string timeout = "6s") =>
            Describe(
                $"name: {name}, namespace: own, chart: any, version: 1.0.0, takeOwnership: true, timeout: {timeout}, "
                    + $"values: {{note: 🚢, objects: [{objects}]}}",
                more
            );

        Task<string> ClaimAsync() =>
            _cluster.KubectlAsync("-n", "own", "get", "pvc/data", "-o", "jsonpath={.metadata.uid}{.metadata.deletionTimestamp}");
    }

    private Task<ShellResult> UpAsync(string file, params string[] options) => _cluster.UpAgainAsync(["-f", file, .. options]);

    private async Task RefusedAsync(string file, string pattern)
    {
        var refused = await _cluster.BallastAsync("up", "-f", file);
        Assert.Matches(pattern, refused.Error);
        Assert.Equal(1, refused.Code);
    }

    private async Task<string> HistoryAsync() =>
        string.Join(
            ' ',
            JsonNode.Parse(await HelmAsync("history", "shop", "-o", "json"))!.AsArray().Select(revision => revision!["status"])
        );

    private async Task<string> HelmAsync(params string[] arguments) =>
        (await Shell.RunAsync("helm", [.. arguments, "--namespace=shop", $"--kubeconfig={_cluster.Kubeconfig}"]))
            .MustSucceed()
            .Output.Trim();

    private string WithValues(string values, string more = "") => Describe($"{Shop}, values: {{claim: true, {values}}}, {more}");

    private string Describe(string chart, string more = "") => Write("cluster.yaml", $"charts: [{{{chart}}}]\n{more}");

    private string Write(string name, string text)
    {
        File.WriteAllText(Path.Join(_folder, name), text);
        return Path.Join(_folder, name);
    }
}
