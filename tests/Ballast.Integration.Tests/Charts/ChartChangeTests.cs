using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Charts;

/// <summary>One small cluster, in which each test has a namespace of its own.</summary>
public sealed class ChartChangeCluster : IAsyncLifetime
{
    internal TestCluster? Cluster { get; private set; }

    public async ValueTask InitializeAsync() => Cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "1");

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? default;
}

/// <summary>Objects move between manifests, releases, hooks and <c>crds/</c>, with the real Helm.</summary>
[Trait("Category", "Long")]
public sealed class ChartChangeTests : IClassFixture<ChartChangeCluster>, IDisposable
{
    private const string Claim = """
        {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, annotations: {helm.sh/resource-policy: keep} },
         spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } } }
        """;

    private const string Password = """
        {apiVersion: v1, kind: Secret, metadata: {name: password, annotations: {helm.sh/hook: pre-install} }, stringData: {p: "{{ randAlpha 9 }}"} }
        """;

    private const string DeleteHook = """
        {apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-erased", annotations: {helm.sh/hook: pre-delete} } }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-chart-tests-").FullName;
    private readonly string _space = $"t{Guid.NewGuid():N}"[..9];
    private readonly TestCluster _cluster;

    public ChartChangeTests(ChartChangeCluster shared)
    {
        Programs.Require("helm");
        _cluster = shared.Cluster!;
        Write("app/Chart.yaml", "{apiVersion: v2, name: app, version: 1.0.0}");
        Write("manifests.yaml", "");
    }

    private string Widgets => $"widgets.{_space}.test";

    private string Namespace => $"{{apiVersion: v1, kind: Namespace, metadata: {{name: {_space}}} }}";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_renamed_release_runs_no_hook_against_its_data_and_a_removed_one_names_its_hooks()
    {
        Write("app/templates/all.yaml", Claim, Password, DeleteHook);
        await UpAsync("name: old");
        var before = await GetAsync("secret/password pvc/data", "{..uid}");

        Assert.Contains(
            "its hooks (configmap/old-erased) are skipped",
            await UpAsync("name: new, takeOwnership: true", "--prune=releases"),
            StringComparison.Ordinal
        );

        Assert.Equal(before, await GetAsync("secret/password pvc/data", "{..uid}"));
        Assert.Contains("its delete hooks run: configmap/new-erased", await UpAsync(null, "--prune=releases"), StringComparison.Ordinal);
        Assert.Equal("kube-root-ca.crt new-erased", await GetAsync("configmaps", "{..metadata.name}"));
    }

    [Fact]
    public async Task After_a_rollback_that_the_API_has_refused_it_is_upgraded()
    {
        Write(
            "app/templates/all.yaml",
            Password,
            """{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, immutable: {{ .Values.v }}, data: {v: "{{ .Values.v }}"} }"""
        );
        await UpAsync("name: app, values: {v: false}");
        await UpAsync("name: app, values: {v: true}");
        var password = await GetAsync("secret/password", "{.data.p}");
        Assert.Equal(1, (await Shell.RunAsync("helm", ["rollback", "app", "1", "-n", _space, $"--kubeconfig={_cluster.Kubeconfig}"])).Code);

        Assert.Contains("Upgrade the release", await UpAsync("name: app, values: {v: true}"), StringComparison.Ordinal);

        Assert.Equal(password, await GetAsync("secret/password", "{.data.p}"));
    }

    [Fact]
    public async Task A_definition_of_somebody_else_is_overwritten_only_on_request()
    {
        await _cluster.KubectlAsync("apply", "-f", Write("theirs.yaml", Definition("size", "color")));
        Write("app/crds/widgets.yaml", Definition("size"));

        Assert.Matches($"would overwrite .*{Widgets}.*takeOwnership", await UpAsync("name: app", code: 1));
        Assert.Matches($@"{Widgets} configured\s+- .*color", await UpAsync("name: app, takeOwnership: true", "--dry-run"));
        await UpAsync("name: app, crds: skip");

        Assert.Equal("string", await GetAsync($"crd/{Widgets}", "{..color.type}"));
    }

    [Fact]
    public async Task An_operator_moves_to_its_chart_and_then_gets_a_field_together_with_its_first_use()
    {
        Write("manifests.yaml", Namespace, Definition("size"));
        await UpAsync(null);
        await _cluster.KubectlAsync("create", "--validate=false", "-f", Write("theirs.yaml", Widget("theirs", "size")));
        Write("manifests.yaml", Namespace);
        Write("app/crds/widgets.yaml", Definition("size"));

        Assert.DoesNotContain($"{Widgets} pruned", await UpAsync("name: app", "--prune"), StringComparison.Ordinal);
        Assert.Contains("Nothing to change.", await UpAsync("name: app", "--prune"), StringComparison.Ordinal);

        Write("app/crds/widgets.yaml", Definition("size", "color"));
        Assert.Contains("add \"crds: apply\"", await UpAsync("name: app"), StringComparison.Ordinal);
        Write("manifests.yaml", Namespace, Widget("ours", "color"));
        await UpAsync("name: app, crds: apply");
        Assert.Equal("ours theirs", await GetAsync(Widgets, "{..color} {..size}"));
    }

    [Fact]
    public async Task A_release_is_uninstalled_before_its_namespace_goes_with_the_claim_that_it_keeps()
    {
        Write("manifests.yaml", Namespace);
        Write(
            "app/templates/all.yaml",
            Claim,
            $"{{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {{name: {_space}}} }}"
        );
        await UpAsync("name: app");
        Write("manifests.yaml", "");

        Assert.Contains(
            $"Namespace {_space} has left the manifests, but is not pruned",
            await UpAsync(null, "--prune=data"),
            StringComparison.Ordinal
        );
        Assert.Matches(
            $"(?s)Uninstall the release {_space}/app, which deletes persistentvolumeclaim/data.*namespace/{_space} pruned",
            await UpAsync(null, "--prune")
        );

        Assert.Equal("", await GetAsync($"clusterrole/{_space} --ignore-not-found", "{.metadata.name}"));
    }

    [Fact]
    public async Task A_chart_sees_the_cluster_while_its_own_kind_is_to_come_and_after_a_killed_upgrade()
    {
        await _cluster.KubectlAsync(
            "create",
            "-f",
            Write("theirs.yaml", Definition("size").Replace(_space, "served", StringComparison.Ordinal))
        );
        Write("app/crds/widgets.yaml", Definition("size"));
        Write(
            "app/templates/all.yaml",
            Widget("own", "size"),
            """{{ if not (and (.Capabilities.APIVersions.Has "served.test/v1") (lookup "v1" "Namespace" "" "default")) }}{{ fail "blind" }}{{ end }}""",
            "{{ if .Values.stuck }}{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {nodeSelector: {a: b}, containers: [{name: a, image: a}]} }{{ end }}"
        );
        await UpAsync("name: app");
        var isPending = TestCluster.EventuallyAsync(
            async () => await GetAsync("pods", "{..metadata.name}") == "a",
            TimeSpan.FromMinutes(1),
            "Helm waits"
        );
        Assert.True(await _cluster.BallastKilledWhenAsync(isPending, "up", "-f", Describe("name: app, values: {stuck: true}")));

        Assert.Contains("after revision 2 was interrupted", await UpAsync("name: app"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Beside_a_claim_that_only_a_CronJob_mounts_the_workloads_are_still_waited_for()
    {
        const string Backup = """
            {apiVersion: batch/v1, kind: CronJob, metadata: {name: backup}, spec: {schedule: "@yearly", suspend: true, jobTemplate: {spec: {template: {spec:
             {restartPolicy: Never, containers: [{name: a, image: a}], volumes: [{name: a, persistentVolumeClaim: {claimName: data} }]} } } } } }
            """;
        ShopChart.Write(Path.Join(_folder, "app"));
        Write("app/templates/backup.yaml", Claim, Backup);

        await UpAsync("name: app, values: {password: x}");

        Assert.Equal("Pending 1", await GetAsync("pvc/data deployment/app", "{..phase} {..readyReplicas}"));
        Assert.Matches(
            "is rolled back to revision 1: .*Unschedulable",
            await UpAsync("name: app, timeout: 15s, values: {password: x, nodeSelector: {a: b}}", code: 1)
        );
    }

    [Fact]
    public async Task A_takeover_keeps_the_passwords_of_its_claim_and_can_be_undone()
    {
        const string Drawn = """{apiVersion: v1, kind: Secret, metadata: {name: drawn}, stringData: {p: "{{ .Release.Name }}"} }""";
        const string Account =
            """{apiVersion: v1, kind: ServiceAccount, metadata: {name: "{{ .Release.Name }}", annotations: {helm.sh/hook: pre-install} } }""";
        Write("app/templates/all.yaml", Claim, Password, Drawn, Account);
        Write(
            "manifests.yaml",
            Namespace,
            $"{{apiVersion: v1, kind: Secret, metadata: {{name: password, namespace: {_space}}}, data: {{p: AAAA}} }}"
        );
        await UpAsync(null);
        Write("manifests.yaml", Namespace);

        await UpAsync("name: old, takeOwnership: true");
        Assert.Contains(
            "the present values of secret/drawn",
            await UpAsync("name: new, takeOwnership: true", code: 1),
            StringComparison.Ordinal
        );
        await UpAsync("name: new, takeOwnership: true", "--prune=data");
        await UpAsync("name: old", "--prune");

        Assert.Equal(
            $"AAAA {Convert.ToBase64String("old"u8)}",
            await GetAsync("secret/password secret/drawn serviceaccount/old", "{..data.p}")
        );
    }

    [Fact]
    public async Task What_the_plan_of_an_upgrade_keeps_stays()
    {
        Write("app/templates/all.yaml", Claim, "{apiVersion: v1, kind: ServiceAccount, metadata: {name: a} }");
        await UpAsync("name: app");
        await _cluster.KubectlAsync("-n", _space, "annotate", "pvc/data", "helm.sh/resource-policy-");
        Write(
            "app/templates/all.yaml",
            "{apiVersion: v1, kind: ServiceAccount, metadata: {name: a, annotations: {helm.sh/hook: pre-upgrade} } }"
        );

        await UpAsync("name: app");

        Assert.Equal("data a", await GetAsync("pvc/data serviceaccount/a", "{..metadata.name}{..deletionTimestamp}"));
    }

    [Fact]
    public async Task A_subcharts_definition_comes_before_and_outlives_a_release_that_has_it_as_a_template()
    {
        Write("app/charts/sub/Chart.yaml", "{apiVersion: v2, name: sub, version: 1.0.0}");
        Write("app/charts/sub/crds/widgets.yaml", Definition("size"));
        Write("other/Chart.yaml", "{apiVersion: v2, name: other, version: 1.0.0}");
        Write("other/templates/widgets.yaml", Definition("size"));
        await UpAsync($"name: app}}, {{name: other, chart: other, namespace: {_space}");

        await UpAsync("name: app", "--prune");

        Assert.Equal("string", await GetAsync($"crd/{Widgets}", "{..size.type}{..deletionTimestamp}"));
    }

    [Theory]
    [InlineData("*hunter2", 2)]
    [InlineData("hunter2", 1)]
    public async Task An_error_prints_no_value(string password, int code)
    {
        Write("app/values.schema.json", """{"properties": {"password": {"pattern": "^[0-9]+$"}}}""");
        Assert.DoesNotContain(
            "hunter2",
            await UpAsync($"name: app, values: {{password: {password} }}", code: code),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("--prune=host")]
    [InlineData("--prune=")]
    public async Task A_slip_in_what_to_prune_is_refused(string flag) =>
        Assert.Contains("choose from hosts, releases, data", await UpAsync(null, flag, code: 2), StringComparison.Ordinal);

    private string Definition(params string[] fields)
    {
        var properties = string.Join(", ", fields.Select(name => $"{name}: {{type: string}}"));
        return $$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: {{Widgets}} }
            spec:
              group: {{_space}}.test
              scope: Namespaced
              names: {kind: Widget, plural: widgets}
              versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: { {{properties}} } } } }]
            """;
    }

    private string Widget(string name, string field) =>
        $"apiVersion: {_space}.test/v1\nkind: Widget\nmetadata: {{name: {name}, namespace: {_space}}}\n{field}: {name}";

    private async Task<string> UpAsync(string? chart, string flag = "--prune=false", int code = 0)
    {
        var result = await _cluster.BallastAsync(TimeSpan.FromMinutes(3), "up", "-f", Describe(chart), flag);
        TestContext.Current.TestOutputHelper?.WriteLine(result.Output + result.Error);
        Assert.Equal(code, result.Code);
        return result.Output + result.Error;
    }

    private Task<string> GetAsync(string objects, string path) =>
        _cluster.KubectlAsync(["-n", _space, "get", .. objects.Split(), "-o", $"jsonpath={path}"]);

    private string Describe(string? chart) =>
        Write(
            "cluster.yaml",
            $"manifests: [manifests.yaml]\ncharts: [{(chart is null ? "" : $"{{chart: app, namespace: {_space}, {chart}}}")}]"
        );

    private string Write(string name, params string[] documents)
    {
        var path = Path.Join(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, string.Join("\n---\n", documents));
        return path;
    }
}
