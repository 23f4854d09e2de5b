using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.ClusterFiles;

/// <summary><c>up -f</c> with the file of a cluster of machines.</summary>
public sealed class UpWithFileTests : IDisposable
{
    private const string Cluster = """
        ssh: {user: ops}
        virtualAddress: 192.0.2.10
        networks: {pods: 172.20.0.0/16, services: 172.21.0.0/20}
        backups: {target: "s3://production/backups", schedule: "0 3 * * *"}
        manifests: [apps]
        hosts:
        - {address: 192.0.2.11, name: anna, role: control-plane, zone: a, taints: []}
        - {address: 192.0.2.12, name: bert, role: control-plane, zone: b}
        - {address: 192.0.2.13, name: pi, role: witness, zone: c}
        - {address: 192.0.2.21, name: gpu, labels: {node-role.kubernetes.io/gpu: ""}, taints: ["gpu=true:NoSchedule"]}
        ---
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: ClusterConfiguration
        scheduler: {extraArgs: [{name: v, value: "3"}]}
        ---
        apiVersion: kubelet.config.k8s.io/v1beta1
        kind: KubeletConfiguration
        maxPods: 42

        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-up-file-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_mistyped_flag_of_a_component_is_named_before_any_host_is_reached()
    {
        const string Kubelet = """
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: JoinConfiguration
            nodeRegistration: {kubeletExtraArgs: [{name: max-pod, value: "9"}]}
            """;
        Write("apps/map.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: from-the-file}\n");
        var file = Write("cluster.yaml", Cluster.Replace("{name: v,", "{name: leader-elct, value: x}, {name: v,") + Kubelet);

        var checkedFile = await Shell.RunAsync(TestCluster.Program, ["config", "validate", file]);

        Assert.Equal(2, checkedFile.Code);
        Assert.Equal(
            [
                "kube-scheduler would not start: unknown flag \"--leader-elct\", did you mean \"--leader-elect\"?",
                "kubelet would not start: unknown flag \"--max-pod\", did you mean \"--max-pods\"?",
            ],
            Regex.Matches(checkedFile.Error, "kube.* would not start.*").Select(line => line.Value)
        );
    }

    [Theory]
    [InlineData("kube-scheduler", "command/0", 0)]
    [InlineData("kube-scheduler", "command/99", 0)]
    [InlineData("kube-scheduler", "workingDir", 2)]
    [InlineData("kube-apiserver", "command/0", 2)]
    public async Task Flags_are_judged_unless_a_patch_may_run_another_program(string patched, string path, int code)
    {
        Write($"patches/{patched}+json.yaml", $"[{{op: add, path: /spec/containers/0/{path}, value: /opt/other}}]");
        var file = Write(
            "cluster.yaml",
            """
            virtualAddress: 10.0.0.10
            hosts: [{address: 10.0.0.11, role: control-plane}]
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            scheduler: {extraArgs: [{name: only-theirs, value: x}]}
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: InitConfiguration
            patches: {directory: patches}
            """
        );

        var result = await Shell.RunAsync(TestCluster.Program, ["config", "validate", file]);

        Assert.Equal((code, code != 0), (result.Code, result.Error.Contains("only-theirs", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("controllerManager", "dead-node-grace-period", "soon", 2)]
    [InlineData("controllerManager", "dead-node-grace-period", "1s", 2)]
    [InlineData("controllerManager", "root-ca-file", "/only/on/hosts", 0)]
    [InlineData("scheduler", "tls-min-version", "1.3", 2)]
    [InlineData("controllerManager", "cloud-provider", "external", 0)]
    [InlineData("apiServer", "enable-admission-plugins", "Bogus", 2)]
    [InlineData("apiServer", "tls-cipher-suites", "AES", 2)]
    [InlineData("apiServer", "service-account-max-token-expiration", "59m", 2)]
    [InlineData("apiServer", "authentication-config", "/only/on/hosts", 0)]
    public async Task The_values_of_flags_are_checked_but_not_the_files_that_they_name(string section, string flag, string value, int code)
    {
        var file = Write(
            "cluster.yaml",
            $$"""
            profile: cis
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            {{section}}: {extraArgs: [{name: {{flag}}, value: "{{value}}"}]}
            """
        );

        var result = await Shell.RunAsync(TestCluster.Program, ["config", "validate", file]);

        Assert.Matches(code == 0 ? "^$" : $"would not start: .*{flag}", result.Error);
        Assert.Equal(code, result.Code);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Corrected_flags_reach_a_cluster_that_has_never_come_up()
    {
        const string Flags = """
            controlPlanes: 1
            workers: 0
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            apiServer: {extraArgs: [{name: v, value: LEVEL}]}
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: InitConfiguration
            nodeRegistration: {kubeletExtraArgs: [{name: max-pods, value: "4LEVEL"}]}
            """;
        await using var cluster = TestCluster.In(Directory.CreateDirectory(Path.Combine(_folder, "data")).FullName, "never");
        string[] options = ["-f", Write("cluster.yaml", Flags.Replace("LEVEL", "x")), "--network", "loopback", "--runtime", "hollow"];
        Assert.Equal(1, (await cluster.BallastAsync(["up", "--wait", "5s", .. options])).Code);

        Write("cluster.yaml", Flags.Replace("LEVEL", "2"));
        await cluster.StartAsync(options);

        Assert.Equal("42", await cluster.KubectlAsync("get", "nodes", "-o", "jsonpath={.items[0].status.capacity.pods}"));
    }

    [Fact]
    public async Task The_planner_of_apply_creates_grows_and_prunes()
    {
        const string Plane = "backups: {enabled: false}\nmanifests: [apps]\nhosts:\n- {address: 192.0.2.11, name: cp, role: control-plane";
        const string Nodes = "jsonpath={range .items[*]}{.metadata.name}:{.metadata.labels.disk}:{.metadata.labels.theirs} {end}";
        Write("apps/map.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: from-the-file}\n");
        var file = Write("cluster.yaml", Plane + ", labels: {disk: ssd}}\n- {address: 192.0.2.21, name: old}");
        await using var cluster = await TestCluster.UpAsync("-f", file);
        await cluster.KubectlAsync("label", "node/cp", "theirs=x");
        await cluster.KubectlWithAsync("apiVersion: v1\nkind: Node\nmetadata: {name: foreign}", "create", "-f", "-");
        Assert.Equal("cp:ssd:x foreign:: old:: ", await cluster.KubectlAsync("get", "nodes", "-o", Nodes));

        const string Check = "healthChecks: [{apiVersion: v1, kind: Node, selector: theirs, condition: has(spec.healed), timeout: 1s}]";
        Write("cluster.yaml", $"{Check}\n{Plane}, labels: {{disk: ssd}}}}");
        Assert.Matches("does not hold for Node cp", (await cluster.BallastAsync("up", "-f", file)).Error);

        Write("apps/map.yaml", "");
        Write("cluster.yaml", Plane + "}\n- {address: 192.0.2.22, name: new, labels: {disk: hdd}}");
        var changed = await cluster.UpAgainAsync("-f", file);

        Assert.Matches("(?s)new +Join as a worker.*old +Drain and reset.*configmap/from-the-file in default pruned", changed.Output);
        Assert.Equal("cp::x foreign:: new:hdd: ", await cluster.KubectlAsync("get", "nodes", "-o", Nodes));
        Assert.False(Directory.Exists(cluster.HostFolder("old")));
        Assert.Contains("Nothing to change.", (await cluster.UpAgainAsync("-f", file)).Lines);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_cluster_is_the_files_survives_any_one_loss_follows_changes_and_is_exported()
    {
        var file = Write("cluster.yaml", Cluster);
        Write("apps/map.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: from-the-file}\n");
        Write("apps/shop.yaml", "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n");
        await using var cluster = await TestCluster.UpAsync("-f", file, "--network", "namespaces");
        const string Columns = @"{range .items[*]}{.metadata.name} {.status.capacity.pods} [{.spec.taints[*].key}]{""\n""}{end}";
        Assert.Equal(
            "anna 42 []\nbert 42 [node-role.kubernetes.io/control-plane]\ngpu 42 [gpu]\n",
            await cluster.KubectlAsync("get", "nodes", "-o", $"jsonpath={Columns}")
        );
        Assert.StartsWith(
            "172.20.",
            await cluster.KubectlAsync("get", "node", "-l", "node-role.kubernetes.io/gpu", "-o", "jsonpath={.items[0].spec.podCIDR}"),
            StringComparison.Ordinal
        );
        await cluster.KubectlAsync("get", "configmap", "from-the-file");
        Assert.DoesNotContain(
            "s3://",
            (await cluster.BallastAsync("etcd", "snapshot", "schedule")).MustSucceed().Output,
            StringComparison.Ordinal
        );
        Assert.Equal(1, (int)(await cluster.StatusAsync())["budget"]!["mayFail"]!);

        foreach (var host in new[] { "anna", "bert", "pi" })
        {
            (await cluster.BallastAsync("node", "kill", host)).MustSucceed();
            await TestCluster.EventuallyAsync(
                async () => (await cluster.TryKubectlAsync("annotate", "--overwrite", "namespace", "default", $"without={host}")).Code == 0,
                TimeSpan.FromSeconds(40),
                $"a write without {host}"
            );
            (await cluster.BallastAsync("node", "start", host)).MustSucceed();
            await TestCluster.EventuallyAsync(
                async () => (int)(await cluster.StatusAsync())["budget"]!["mayFail"]! == 1,
                TimeSpan.FromSeconds(60),
                $"{host} is back"
            );
        }

        Write("apps/map.yaml", "");
        Write("apps/shop.yaml", "");
        Write(
            "cluster.yaml",
            Cluster.Replace("\"3\"", "\"4\"", StringComparison.Ordinal).Replace("name: pi", "name: nano", StringComparison.Ordinal)
        );
        var changed = await cluster.UpAgainAsync("-f", file);
        Assert.Contains("not applied: ssh", changed.Error, StringComparison.Ordinal);
        Assert.Contains("configmap/from-the-file in default pruned", changed.Output, StringComparison.Ordinal);
        Assert.Contains("namespace/shop has left the manifests, but is kept", changed.Error, StringComparison.Ordinal);
        Assert.Contains("namespace/shop pruned", (await cluster.UpAgainAsync("-f", file, "--prune")).Output, StringComparison.Ordinal);
        Assert.Equal(["anna", "bert", "nano"], (await cluster.StatusAsync())["etcd"]!.AsArray().Select(member => $"{member!["name"]}"));

        var exported = (await cluster.BallastAsync("config", "export")).MustSucceed().Output;
        Assert.All(["name: nano", "value: \"4\"", "maxPods: 42", "gpu=true:NoSchedule"], part =>
            Assert.Contains(part, exported, StringComparison.Ordinal)
        );
        Assert.DoesNotContain(
            "Drain",
            (await cluster.UpAgainAsync("-f", Write("exported.yaml", exported))).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(
            exported,
            (await Shell.RunAsync(TestCluster.Program, ["config", "export", "--kubeconfig", cluster.Kubeconfig])).Output
        );
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
