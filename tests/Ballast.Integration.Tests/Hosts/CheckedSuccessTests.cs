using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts;

/// <summary><c>join</c>, <c>status</c> and <c>doctor</c> report success and health only where they have seen them.</summary>
public sealed class CheckedSuccessTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Join_and_status_tell_what_is_wrong_with_a_worker_and_it_comes_back_at_another_address()
    {
        await using var network = await LoneMachine.NetworkAsync(("worker", 101), ("other", 102));
        var machine = new LoneMachine(network);
        await machine.InitAsync();
        Assert.Equal("True", await NodeAsync(machine, "cp1", Ready));
        string[] join = [.. await machine.Hosts.NewJoinAsync(), "--node-name", "worker"];

        // A kubelet that dies is reported in its own words. The same command without the flag mends it, and can be repeated.
        var file = Path.Combine(network.Folder, "join.yaml");
        await File.WriteAllTextAsync(file, WithUnknownFlag, Cancel);
        MustFail(await machine.Hosts.BallastAsync("worker", [.. join, "--config", file]), "unknown flag \"--no-such-flag\"");
        (await machine.Hosts.BallastAsync("worker", join)).MustSucceed();
        Assert.Equal("True", await NodeAsync(machine, "worker", Ready));
        Assert.Contains("it was running", (await machine.Hosts.BallastAsync("worker", join)).MustSucceed().Error, StringComparison.Ordinal);

        MustFail(await machine.Hosts.BallastAsync("other", join), $"a Ready node named worker already, at {network.Address(101)}");
        Assert.False(Directory.Exists(network.Root("other")));
        await machine.UntilAsync(null);

        // A copy of a manifest on another machine hides the original.
        var manifests = Path.Combine(network.Root("worker"), "etc/kubernetes/manifests");
        File.Copy($"{manifests}/load-balancer.yaml", $"{manifests}/load-balancer.bak");
        await machine.UntilAsync($"load-balancer.bak shadows {manifests}/load-balancer.yaml");
        Assert.Contains("node worker ignores a manifest", (await machine.BallastAsync("doctor")).Output, StringComparison.Ordinal);
        File.Delete($"{manifests}/load-balancer.bak");

        await CrashAsync(network, machine);

        // Its power goes, and it boots with another address.
        await network.KillAsync("worker");
        await network.MoveAsync("worker", 150);
        await network.StartAsync("worker", "env", $"BALLAST_HOST={network.Root("worker")}", "sh", Supervisor(network));
        await TestCluster.EventuallyAsync(
            async () => await NodeAsync(machine, "worker", Address) == network.Address(150),
            TimeSpan.FromSeconds(60),
            "the worker reports its new address"
        );

        // And again, but this time somebody runs join.
        await network.KillAsync("worker");
        await network.MoveAsync("worker", 151);
        (await machine.Hosts.BallastAsync("worker", [.. join, "--apiserver-advertise-address", network.Address(151)])).MustSucceed();
        Assert.Equal(network.Address(151), await NodeAsync(machine, "worker", Address));
        await machine.UntilAsync(null);
    }

    [Fact]
    public async Task Init_fails_with_the_error_of_a_scheduler_that_keeps_crashing_and_its_hint_mends_that()
    {
        await using var network = await LoneMachine.NetworkAsync();
        var machine = new LoneMachine(network);
        var file = Path.Combine(network.Folder, "init.yaml");
        const string Cluster = "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n";
        await File.WriteAllTextAsync(file, Cluster + "scheduler: {extraArgs: [{name: no-such-flag, value: '1'}]}", Cancel);
        string[] init = ["init", "--config", file, "--node-name", LoneMachine.Name, "--apiserver-advertise-address", network.Address(11)];

        var failed = await machine.BallastAsync(init);
        MustFail(failed, "kube-scheduler keeps crashing: ");
        MustFail(failed, "unknown flag \"--no-such-flag\"");

        (await machine.BallastAsync("upgrade", "apply", "--yes", "--extra-arg", "kube-scheduler:no-such-flag-")).MustSucceed();
        (await machine.BallastAsync(init)).MustSucceed();
        await machine.UntilAsync(null);
        var stored = await machine.KubectlAsync("get", "configmap", "kubeadm-config", "-n", "kube-system", "-o", "yaml");
        Assert.DoesNotContain("no-such-flag", stored, StringComparison.Ordinal);
    }

    private const string Ready = """{.status.conditions[?(@.type=="Ready")].status}""";
    private const string Address = """{.status.addresses[?(@.type=="InternalIP")].address}""";

    internal const string WithUnknownFlag = """
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: JoinConfiguration
        nodeRegistration:
          kubeletExtraArgs:
          - {name: no-such-flag, value: "1"}
        """;

    /// <summary>The kubelet dies each time that it has come as far as the API, so its Node stays Ready.</summary>
    private static async Task CrashAsync(HostNetwork network, LoneMachine machine)
    {
        var starts = await StartsAsync();
        for (var crash = 1; crash <= 3; crash++)
        {
            await network.SignalAsync("worker", "--hostname-override=worker --node-ip", "KILL");
            await TestCluster.EventuallyAsync(async () => await StartsAsync() >= starts + crash, TimeSpan.FromSeconds(30), "it starts");
        }
        await machine.UntilAsync("kubelet@worker keeps crashing");

        async Task<int> StartsAsync() =>
            (await machine.KubectlAsync("get", "events", "--field-selector=reason=Starting", "-o", "name")).Split('\n').Length;
    }

    private static string Supervisor(HostNetwork network) => Path.Combine(network.Root("worker"), "usr/local/lib/ballast/kubelet.sh");

    private static Task<string> NodeAsync(LoneMachine machine, string node, string path) =>
        machine.KubectlAsync("get", "node", node, "-o", $"jsonpath={path}");

    private static void MustFail(ShellResult result, string words)
    {
        Assert.True(result.Error.Contains(words, StringComparison.Ordinal), result.Error);
        Assert.Equal(1, result.Code);
    }
}
