using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Tests.Phases;

/// <summary>A worker with a runtime of its own. A script stands in for the program that reaches it.</summary>
public sealed class HostResetTests : IDisposable
{
    private const string Fails = "echo 'ballast remove-pods: the container runtime does not answer' >&2; exit 1";

    private const string KubeletConf = """
        apiVersion: v1
        kind: Config
        current-context: own
        contexts: [{name: own, context: {cluster: own, user: "system:node:w1"}}]
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly NoSteps _steps = new();

    public HostResetTests()
    {
        AtomicFile.Write(Paths.Kubeconfig("kubelet.conf"), KubeletConf, AtomicFile.Secret);
        UseRuntime("unix:///run/crio/crio.sock");
    }

    private HostPaths Paths => new(Path.Combine(_folder.Path, "host"));

    private string Program => Path.Combine(_folder.Path, "program");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_pods_of_any_runtime_are_removed_before_the_Node_may_go()
    {
        await ResetAsync("""echo "$@" >"$0.log" """);

        Assert.Equal(
            ["remove-pods /run/crio/crio.sock"],
            await File.ReadAllLinesAsync(Program + ".log", TestContext.Current.CancellationToken)
        );
        Assert.EndsWith("kubectl delete node w1", Assert.Single(_steps.Warnings), StringComparison.Ordinal);
        Assert.False(File.Exists(Paths.KubeletFlags));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task While_pods_may_run_it_fails_and_can_be_run_again(bool force, bool leavesNode)
    {
        var refusal = await Assert.ThrowsAsync<ClusterException>(() => ResetAsync(Fails, force, leavesNode));

        Assert.Equal(
            "containers may still run, so the Node is kept (/run/crio/crio.sock: the container runtime does not answer)",
            refusal.Message
        );
        Assert.True(await ResetAsync("true", force, leavesNode));
    }

    [Fact]
    public async Task With_force_it_goes_on_and_keeps_the_Node()
    {
        await ResetAsync(Fails, force: true);

        Assert.EndsWith("reboot this machine before you delete its Node", Assert.Single(_steps.Warnings), StringComparison.Ordinal);
        Assert.True(File.Exists(Paths.AbandonedPods));
        Assert.False(File.Exists(Paths.KubeletFlags));
    }

    [Fact]
    public async Task Its_own_containerd_need_not_answer_and_a_caller_that_deletes_the_Node_is_not_told_to()
    {
        UseRuntime(new HostContainerd(Paths).Endpoint);

        Assert.True(await ResetAsync(Fails, leavesNode: true));

        Assert.Empty(_steps.Warnings);
    }

    [Fact]
    public async Task Volumes_stay_and_so_does_what_etcds_disk_has_beside_its_data()
    {
        string[] staying = ["var/lib/etcd/etcd.before-1/member/db", "var/lib/etcd/lost+found/#12", "var/lib/kubelet/local-path/pvc-1/data"];
        foreach (var file in staying.Append("var/lib/etcd/member/db"))
            AtomicFile.Write(Path.Combine(Paths.Root, file), "", AtomicFile.Secret);

        await ResetAsync("true");

        var left = Directory.EnumerateFiles(Paths.Root, "*", SearchOption.AllDirectories).Select(f => Path.GetRelativePath(Paths.Root, f));
        Assert.Equal(staying, left.Order(StringComparer.Ordinal));
        Assert.False(await ResetAsync("true"));
    }

    [Fact]
    public async Task Credentials_that_a_killed_command_was_writing_go_and_the_users_own_files_stay()
    {
        var (unfinished, users) = (Paths.Kubeconfig(".admin.conf.4711.tmp"), Paths.Kubeconfig(".kubeadm.yaml.tmp"));
        AtomicFile.Write(users, "a draft", AtomicFile.Secret);
        AtomicFile.Write(unfinished, "a key", AtomicFile.Secret);

        await ResetAsync("true");

        Assert.Equal((false, true), (File.Exists(unfinished), File.Exists(users)));
    }

    [Fact]
    public void A_damaged_manifest_of_etcd_does_not_stop_a_reset_that_would_remove_no_member()
    {
        AtomicFile.Write(Paths.Manifest("etcd"), "spec: [", AtomicFile.Public);

        Assert.Null(new HostReset(Paths, new NoSteps(), TimeProvider.System).DescribedHost());
    }

    private void UseRuntime(string endpoint) =>
        AtomicFile.Write(
            Paths.KubeletFlags,
            $"KUBELET_KUBEADM_ARGS=\"--container-runtime-endpoint={endpoint} --static-pod-runtime-endpoint=process://\"\n",
            AtomicFile.Public
        );

    private Task<bool> ResetAsync(string script, bool force = false, bool leavesNode = false)
    {
        AtomicFile.Write(Program, $"#!/bin/sh\n{script}\n", AtomicFile.Secret | UnixFileMode.UserExecute);
        var reset = new HostReset(Paths, _steps, TimeProvider.System) { Program = Program, LeavesNodeToCaller = leavesNode };
        return reset.RunAsync(force, TestContext.Current.CancellationToken);
    }
}
