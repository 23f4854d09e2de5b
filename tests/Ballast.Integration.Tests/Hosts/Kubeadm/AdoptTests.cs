using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Kubeadm;

/// <summary>A cluster of upstream's kubeadm goes to Ballast, back, and to Ballast again, and no workload restarts.</summary>
[Trait("Category", "Long")]
public sealed class AdoptTests
{
    /// <summary>The programs at hand may be of another version than Ballast.</summary>
    private const string Adopt = "ballast adopt --ignore-preflight-errors KubernetesVersion";

    private const string Undo = "ballast adopt --undo";
    private const string Manifests = "sha256sum /etc/kubernetes/manifests/*.yaml";

    private const string Files = """
        find /etc/kubernetes /etc/systemd/system /etc/dpkg /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env -type f \
            ! -name .ballast.lock \
            -printf '%m ' -exec sha256sum {} ';' | sort -k 3
        """;

    private const string Words = "create configmap words --from-literal word=first";
    private const string Containers = "get pods -o 'jsonpath={.items[*].status.containerStatuses[?(@.ready==true)].containerID}'";
    private const string Configuration = "-n kube-system get configmap kubeadm-config -o 'jsonpath={.data}'";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task A_cluster_of_kubeadm_is_adopted_under_its_pods_and_given_back()
    {
        KubeadmMachines.SkipWithoutPrograms();
        await using var datacenter = await SshDatacenter.CreateAsync(hasBallast: true);
        var site = datacenter.Site;
        var (plane, worker) = await KubeadmMachines.CreateAsync(datacenter);
        await site.KubectlAsync(Words);
        var containers = await RunOnAllAsync(site, "theirs", 2);
        var (files, configuration) = (await plane.MustAsync(Files) + await worker.MustAsync(Files), await site.KubectlAsync(Configuration));

        await IsRefusedAsync(site, plane, worker);
        AssertSameLines(files, await plane.MustAsync(Files) + await worker.MustAsync(Files));

        await plane.MustAsync(KilledAfter("Stop kubeadm's control plane", Adopt));
        await RunAsync(site, plane, Adopt);
        await RunAsync(site, worker, Adopt);
        Assert.Contains("nothing to do", await worker.MustAsync(Adopt), StringComparison.Ordinal);
        await HasItsSettingsAsync(site, plane);
        Assert.Equal(containers, await site.KubectlAsync(Containers));
        containers = await RunOnAllAsync(site, "ours", 4);
        await NothingIsWrongAsync(plane);

        await RunAsync(site, worker, Undo);
        await plane.MustAsync(KilledAfter("Stop Ballast's components", Undo));
        // As if the kill had come in the middle of a write.
        await plane.MustAsync("cd /etc/kubernetes; cp kubelet.conf .kubelet.conf.4711.tmp");
        await RunAsync(site, plane, Undo);
        AssertSameLines(files, await plane.MustAsync(Files) + await worker.MustAsync(Files));
        Assert.Equal(configuration, await site.KubectlAsync(Configuration));
        await StillRunAsync(site, containers);

        await RunAsync(site, plane, Adopt);
        await RunAsync(site, worker, Adopt);
        await IsManagedAsync(datacenter, plane);
        await StillRunAsync(site, containers);
        site.HasPassed = true;
    }

    [Fact]
    public async Task Three_control_planes_are_adopted_one_by_one_while_the_others_serve()
    {
        KubeadmMachines.SkipWithoutPrograms();
        await using var datacenter = await SshDatacenter.CreateAsync(hasBallast: true);
        var site = datacenter.Site;
        var planes = await KubeadmMachines.CreateControlPlanesAsync(datacenter);
        await site.KubectlAsync(Words);
        var containers = await RunOnAllAsync(site, "theirs", 3);
        var manifests = await planes[0].MustAsync(Manifests);

        await RunAsync(site, planes[0], Adopt);
        await planes[1].MustAsync(KilledAfter("Stop kubeadm's control plane", Adopt));
        await TestCluster.EventuallyAsync(() => site.KubectlAsync("label configmap words away=cp2 --overwrite")!, Timeout, "two serve");
        Assert.Contains("[Quorum]", (await planes[2].RunAsync(Adopt)).Error, StringComparison.Ordinal);
        await RunAsync(site, planes[1], Adopt);
        await RunAsync(site, planes[2], Adopt);
        await NothingIsWrongAsync(planes[2]);
        await StillRunAsync(site, containers);

        await RunAsync(site, planes[1], "ballast upgrade apply --yes --extra-arg kube-scheduler:v=2");
        await RunAsync(site, planes[2], "ballast upgrade node");
        await RunAsync(site, planes[0], "ballast upgrade node");
        await IsManagedAsync(datacenter, planes[2]);

        await GoesBackOnlyWithItsDataAsync(site, planes[0]);
        Assert.Equal(manifests, await planes[0].MustAsync(Manifests));
        Assert.Contains("ClusterConfiguration.kubeadm", await site.KubectlAsync(Configuration), StringComparison.Ordinal);
        Assert.Contains("The checks have passed", await RunAsync(site, planes[1], $"{Undo} --dry-run"), StringComparison.Ordinal);
        await StillRunAsync(site, containers);
        site.HasPassed = true;
    }

    /// <summary>kubeadm's manifest of the first control plane names only itself, so without data it would found a second cluster.</summary>
    private static async Task GoesBackOnlyWithItsDataAsync(Datacenter site, DebianMachine first)
    {
        await first.MustAsync("systemctl stop kubelet; rm -r /var/lib/etcd/member");
        var refused = await first.RunAsync(Undo);
        Assert.Contains("[Etcd] this host's member has no data", refused.Error, StringComparison.Ordinal);

        await first.MustAsync("systemctl start kubelet");
        await TestCluster.EventuallyAsync(() => first.MustAsync($"{Undo} --dry-run")!, Timeout, "the host has repaired its member");
        await NothingIsWrongAsync(first);
        var said = await RunAsync(site, first, $"{Undo} 2>&1");
        Assert.Contains("kube-scheduler.yaml lacks a change since the adoption: --v", said, StringComparison.Ordinal);
    }

    private static async Task IsRefusedAsync(Datacenter site, DebianMachine plane, DebianMachine worker)
    {
        var early = await worker.RunAsync(Adopt);
        Assert.Equal(2, early.Code);
        Assert.Contains("they come first", early.Error, StringComparison.Ordinal);
        if (await plane.MustAsync("kubeadm version -o short") is var version && version.Split('.')[1] is not ("36" or "37"))
            Assert.Contains(
                "[KubernetesVersion] Ballast would run",
                (await plane.RunAsync("ballast adopt")).Error,
                StringComparison.Ordinal
            );
        var plan = await RunAsync(site, plane, $"{Adopt} --dry-run");
        Assert.Matches(@"kept +--audit-policy-file=/srv/audit.yaml", plan);
        Assert.Matches(@"kept +--max-pods=77", plan);
    }

    private static async Task HasItsSettingsAsync(Datacenter site, DebianMachine plane)
    {
        Assert.Equal("77 77", await site.KubectlAsync("get nodes -o 'jsonpath={.items[*].status.capacity.pods}'"));
        await site.KubectlAsync("delete secret audited --ignore-not-found");
        await TestCluster.EventuallyAsync(() => plane.MustAsync("grep audited /srv/audit/log")!, Timeout, "the audit log goes on");
        Assert.Equal("first", await site.KubectlAsync("exec daemonset/theirs -- cat /word"));
        Assert.Equal("started", await site.KubectlAsync("logs daemonset/theirs"));
    }

    /// <summary><c>apply</c> installs its own copy of the program, and so upgrades all hosts.</summary>
    private static async Task IsManagedAsync(SshDatacenter datacenter, DebianMachine plane)
    {
        var site = datacenter.Site;
        Assert.Contains("Nothing to change", await RunAsync(site, plane, "ballast upgrade plan"), StringComparison.Ordinal);
        await datacenter.WriteClusterFileAsync(await RunAsync(site, plane, "ballast config export"));
        site.Print(await datacenter.MustAsync("ballast apply -f cluster.yaml 2>&1"));
        await plane.MustAsync(
            """
            umask 077; head -c 32 /dev/urandom | base64 >/srv/backup.key
            ballast etcd snapshot schedule '0 0 1 1 *' --target /srv/backups --key /srv/backup.key
            """
        );
        await TestCluster.EventuallyAsync(
            () => plane.MustAsync("ballast etcd snapshot list | grep -w proven")!,
            Timeout,
            "a backup is proven"
        );
        site.Print("a backup is proven");
        await NothingIsWrongAsync(plane);
        Assert.Empty(await site.KubectlAsync("get storageclasses -o name"));
    }

    /// <summary>Assert.Equal would cut the files' names off.</summary>
    private static void AssertSameLines(string before, string after) =>
        Assert.True(
            before == after,
            $"new or changed:\n{string.Join('\n', after.Split('\n').Except(before.Split('\n')))}\nbefore:\n{before}"
        );

    private static Task NothingIsWrongAsync(DebianMachine plane) =>
        TestCluster.EventuallyAsync(() => plane.MustAsync("ballast status")!, Timeout, "nothing is wrong");

    private static Task StillRunAsync(Datacenter site, string containers) =>
        TestCluster.EventuallyAsync(async () => await site.KubectlAsync(Containers) == containers, Timeout, "the same containers run");

    /// <returns>The ids of all containers.</returns>
    private static async Task<string> RunOnAllAsync(Datacenter site, string name, int inAll)
    {
        await site.KubectlAsync(
            "apply --validate=false -f -",
            $$"""
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: {{name}} }
            spec:
              selector: {matchLabels: {app: {{name}} } }
              template:
                metadata: {labels: {app: {{name}} } }
                spec:
                  tolerations: [{operator: Exists}]
                  volumes: [{name: words, configMap: {name: words} }]
                  containers:
                  - name: app
                    image: {{ContainerCluster.Image}}
                    command: [sh, -c, "echo started; exec sleep 3600"]
                    volumeMounts: [{name: words, mountPath: /word, subPath: word}]
            """
        );
        var ids = "";
        await TestCluster.EventuallyAsync(
            async () => (ids = await site.KubectlAsync(Containers)).Split(' ').Length == inAll,
            Timeout,
            $"{name} runs on all"
        );
        site.Print($"{name} runs on all");
        return ids;
    }

    private static async Task<string> RunAsync(Datacenter site, DebianMachine machine, string command)
    {
        var result = (await machine.RunAsync(command)).MustSucceed();
        site.Print($"{machine.Name}: {command}\n{result.Output}{result.Error}");
        return result.Output;
    }

    private static string KilledAfter(string step, string command) =>
        $"""
            {command} >/run/adopt.log 2>&1 &
            until grep -qs "✓ {step}" /run/adopt.log || ! kill -0 $!; do sleep 0.05; done
            cat /run/adopt.log; kill -9 $!
            """;
}
