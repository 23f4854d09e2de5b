using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>A file asks for something that would hurt. <c>apply</c> refuses it, does it safely, or stops at the first host.</summary>
[Trait("Category", "Long")]
public sealed class HarmfulChangeTests
{
    private const string Pods = "get pods -o 'jsonpath={.items[*].metadata.uid}'";
    private const string Kubelet = "---\napiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";
    private const string Cluster = "---\napiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n";

    [Fact]
    public async Task A_change_costs_the_workloads_no_more_than_its_plan_has_shown()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 w1 w2");
        foreach (var worker in machines[1..])
            await worker.MustAsync("mkdir -p /var/lib/kubelet; mount -t tmpfs -o size=500m small /var/lib/kubelet");
        var application = new VisitedApplication(laptop);
        var settings = await application.WriteFilesAsync();
        await laptop.DescribeAsync(machines, settings);
        await laptop.ApplyAsync();
        await application.StartVisitsAsync();
        settings += "healthChecks: [{apiVersion: apps/v1, kind: Deployment, condition: status.readyReplicas == 2, timeout: 20s}]\n";

        await NewResolversEvictNothingAsync(laptop, machines, settings);
        settings += $"{Kubelet}resolvConf: /etc/resolv.other\n";
        await AnImpossibleDrainFailsTheDryRunAsync(laptop);
        await application.HasFailedNobodyAsync(handovers: 2);
        await AnEvictingKubeletIsRolledBackAsync(laptop, machines, settings);
        laptop.Site.Print(
            $"{await laptop.MustAsync("wc -l <errors")} requests have failed, {await laptop.MustAsync("wc -l <answers")} not"
        );
        laptop.Site.HasPassed = true;
    }

    [Fact]
    public async Task Three_control_planes_keep_their_log_and_their_tokens()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 cp3");
        var settings = $"virtualAddress: {Laptop.VirtualAddress}\nbackups: {{enabled: false}}\n";
        await laptop.DescribeAsync(machines, settings);
        await laptop.ApplyAsync();

        await laptop.DescribeAsync(machines, settings + Cluster + "etcd: {local: {extraArgs: [{name: wal-dir, value: /srv/wal}]}}");
        Assert.Matches("cp1: .*etcd --wal-dir.*symbolic link", await laptop.BallastAsync("apply --dry-run", code: 1));

        await AnInterruptedRunLeavesNoMemberBrokenAsync(laptop, machines, settings);
        await TokensOutlastTheirIssuerAsync(laptop, machines, settings);
        laptop.Site.HasPassed = true;
    }

    private static async Task NewResolversEvictNothingAsync(SshDatacenter laptop, DebianMachine[] machines, string settings)
    {
        var pods = await laptop.KubectlAsync(Pods);
        foreach (var machine in machines)
            await machine.MustAsync("echo 'nameserver 10.0.1.1' >/etc/resolv.other");
        await laptop.DescribeAsync(machines, $"{settings}{Kubelet}resolvConf: /etc/resolv.other");

        Assert.Matches("w2 +Upgrade: kube-proxy --resolv-conf.*\n.*restarts kube-proxy\n", await laptop.BallastAsync("apply --dry-run"));
        await laptop.ApplyAsync();

        Assert.Equal(pods, await laptop.KubectlAsync(Pods));
    }

    private static async Task AnImpossibleDrainFailsTheDryRunAsync(SshDatacenter laptop)
    {
        var next = await laptop.NextBuildAsync();
        Assert.Matches("(?s)drains the node.*the API is down while cp1", await laptop.MustAsync($"{next} apply -f cluster.yaml --dry-run"));
        await laptop.KubectlAsync("create poddisruptionbudget strict --selector app=web --max-unavailable 0");
        await laptop.KubectlAsync("wait poddisruptionbudget/strict --for 'jsonpath={.status.expectedPods}=2'");

        var refused = await laptop.RunAsync($"{next} apply -f cluster.yaml --dry-run");

        Assert.Equal(1, refused.Code);
        Assert.Matches("w[12] cannot be drained: .*default/strict", refused.Error);
        await laptop.KubectlAsync("delete poddisruptionbudget strict");
    }

    private static async Task AnEvictingKubeletIsRolledBackAsync(SshDatacenter laptop, DebianMachine[] machines, string settings)
    {
        const string Files = "cat /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env /etc/systemd/system/kubelet.service";
        const string Pid = "systemctl show --value --property MainPID kubelet";
        var (files, lastKubelet) = (await machines[1].MustAsync(Files), await machines[2].MustAsync(Pid));

        await laptop.DescribeAsync(machines, settings + "evictionHard: {nodefs.available: 100Ti}");
        Assert.Matches("cp1: .*DiskPressure.*healthy again", await laptop.BallastAsync("apply", code: 1));
        Assert.DoesNotMatch("100Ti", await laptop.KubectlAsync("get configmap -n kube-system kubelet-config -o yaml"));

        // Only the workers have small disks, and pods to lose.
        await laptop.DescribeAsync(machines, settings + "evictionHard: {nodefs.available: 1Gi}");
        Assert.Matches("w1: .*DiskPressure.*healthy again", await laptop.BallastAsync("apply", code: 1));

        Assert.Equal(files, await machines[1].MustAsync(Files));
        Assert.Equal(lastKubelet, await machines[2].MustAsync(Pid));
        await laptop.DescribeAsync(machines, settings);
        await laptop.KubectlAsync("wait deployment/web --for 'jsonpath={.status.readyReplicas}=2'");
        Assert.Equal("ConfigureKubelet cp1", await laptop.ApplyAsync());
    }

    private static async Task AnInterruptedRunLeavesNoMemberBrokenAsync(SshDatacenter laptop, DebianMachine[] machines, string settings)
    {
        // The member runs, and the others cannot reach it.
        const string Deaf = "etcd: {local: {extraArgs: [{name: listen-peer-urls, value: 'https://127.0.0.1:2380'}]}}";
        await laptop.DescribeAsync(machines, settings + Cluster + Deaf);
        await laptop.InterruptApplyAsync(
            machines[0],
            "until grep -q 127.0.0.1:2380 /etc/kubernetes/manifests/etcd.yaml; do sleep 0.1; done"
        );

        await laptop.DescribeAsync(machines, settings);
        Assert.Matches("^(Undo|UpgradeControlPlane) cp1$", await laptop.ApplyAsync());
    }

    private static async Task TokensOutlastTheirIssuerAsync(SshDatacenter laptop, DebianMachine[] machines, string settings)
    {
        // Every server is asked with the first token, and with one that was signed a moment ago.
        const string Pod = """
            cd "$1"; shift
            while sleep 0.5; do
              fresh=$(kubectl --kubeconfig .kube/ballast/prod.conf create token default) || continue
              for server in "$@"; do for token in "$(cat token)" "$fresh"; do
                curl -sk -m 2 --noproxy '*' -o /dev/null -w '%{http_code}\n' -H "Authorization: Bearer $token" "https://$server:6443/api"
              done; done >>codes
            done
            """;
        await File.WriteAllTextAsync(Path.Combine(laptop.Folder, "token"), await laptop.KubectlAsync("create token default"));
        laptop.Site.Network.Start("sh", ["-c", Pod, "sh", laptop.Folder, .. machines.Select(machine => machine.Address)]);

        const string Issuer = "apiServer: {extraArgs: [{name: service-account-issuer, value: 'https://oidc.example.test'}]}";
        await laptop.DescribeAsync(machines, settings + Cluster + Issuer);
        await laptop.ApplyAsync();

        Assert.Contains("oidc.example.test", await laptop.KubectlAsync("get --raw /.well-known/openid-configuration"));
        Assert.Matches("^(000\n)?200$", await laptop.MustAsync("sort -u codes"));
        Assert.Matches("stays trusted.*\n+Nothing to change|(?s)Nothing to change.*stays trusted", await laptop.BallastAsync("apply"));
    }
}
