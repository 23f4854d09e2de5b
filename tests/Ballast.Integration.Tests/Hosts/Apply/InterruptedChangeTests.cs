using Ballast.Integration.Tests.Hosts.Platforms;
using Ballast.Testing;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>The only control plane is broken, and with it the API that every plan used to need.</summary>
[Trait("Category", "Long")]
public sealed class InterruptedChangeTests
{
    private const string Settings = "backups: {enabled: false}\n";
    private const string Cluster = "---\napiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n";
    private const string Kubelet = "---\napiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";
    private const string Files = "/etc/kubernetes/manifests/* /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env";

    /// <summary>Each leaves the word "broken", or an absurd size, in one of <see cref="Files"/>.</summary>
    private static readonly string[] Breakages =
    [
        Cluster + "apiServer: {extraArgs: [{name: audit-policy-file, value: /broken}, {name: audit-log-path, value: '-'}]}",
        Cluster + "etcd: {local: {extraArgs: [{name: election-timeout, value: broken}]}}",
        Cluster + "controllerManager: {extraArgs: [{name: kubeconfig, value: /broken}]}",
        Cluster + "scheduler: {extraArgs: [{name: config, value: /broken}]}",
        Kubelet + "tlsCertFile: /broken\ntlsPrivateKeyFile: /broken",
        Kubelet + "evictionHard: {nodefs.available: 100Ti}",
    ];

    /// <summary>Scripts that end when a run has come to one of its steps.</summary>
    private static readonly (string Step, string Script)[] Steps =
    [
        ("the journal is opened", Until("[ -e /etc/kubernetes/tmp/kubeadm-backup-manifests/kubelet.json ]")),
        ("the file is written", Until(IsBroken)),
        ("the component has restarted", $"{Until(IsBroken)}; sleep 3"),
        ("the file is put back", $"{Until(IsBroken)}; {Until($"! {IsBroken}")}"),
    ];

    private static string IsBroken => $"grep -qE 'broken|100Ti' {Files}";

    [Fact]
    public async Task The_former_file_undoes_a_breaking_change_wherever_its_run_was_interrupted()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1");
        await laptop.DescribeAsync(machines, Settings);
        await laptop.ApplyAsync();
        var before = await StateAsync(laptop, machines[0]);

        // Every breakage and every step has its turn. The seed pairs them, but the first always leaves the API down.
        var breakages = Breakages.ToArray();
        new Random(Seed.OfThisRun()).Shuffle(breakages.AsSpan(1));
        foreach (var (i, breakage) in breakages.Index())
        {
            var (step, script) = Steps[(i + 2) % Steps.Length];
            laptop.Site.Print($"interrupted when {step}: {breakage.Split('\n')[^1]}");
            await laptop.DescribeAsync(machines, Settings + breakage);
            await laptop.InterruptApplyAsync(machines[0], script);

            await laptop.DescribeAsync(machines, Settings);
            await laptop.ApplyAsync();
            Assert.Equal(before, await StateAsync(laptop, machines[0]));
        }
        laptop.Site.HasPassed = true;
    }

    [Fact]
    public async Task An_undo_waits_for_no_hanging_API_server_and_keeps_a_key_that_has_encrypted()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1");
        await laptop.DescribeAsync(machines, Settings);
        await laptop.ApplyAsync();

        await laptop.DescribeAsync(
            machines,
            Settings + Cluster + "apiServer: {extraArgs: [{name: etcd-servers, value: 'https://127.0.0.1:2399'}]}"
        );
        await laptop.InterruptApplyAsync(machines[0], $"{Until($"grep -q :2399 {Files}")}; sleep 7");
        await laptop.DescribeAsync(machines, Settings);
        Assert.Matches("(?s)Undo its interrupted change.*matches", await laptop.MustAsync("timeout 240 ballast apply -f cluster.yaml"));

        const string Keys = "/etc/kubernetes/pki/keys.yaml";
        await machines[0]
            .MustAsync(
                $$"""
                cat >{{Keys}} <<END
                apiVersion: apiserver.config.k8s.io/v1
                kind: EncryptionConfiguration
                resources:
                  - resources: [secrets]
                    providers:
                      - secretbox: {keys: [{name: a, secret: $(openssl rand -base64 32)}]}
                      - identity: {}
                END
                """
            );
        var encrypting = $"apiServer: {{extraArgs: [{{name: encryption-provider-config, value: {Keys}}}]}}\n";
        await laptop.DescribeAsync(machines, Settings + Cluster + encrypting + "scheduler: {extraArgs: [{name: config, value: /broken}]}");
        await laptop.InterruptApplyAsync(machines[0], Until(IsBroken));
        await laptop.KubectlAsync("create secret generic meanwhile --from-literal a=b");

        await laptop.DescribeAsync(machines, Settings);
        Assert.Matches("(?s)keeps its new --encryption-provider-config.*could not be read", await laptop.BallastAsync("apply", code: 1));
        await laptop.KubectlAsync("get secret meanwhile");
        laptop.Site.HasPassed = true;
    }

    [Fact]
    public async Task A_control_plane_gets_back_the_kubeconfig_of_its_kubelet()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 w1");
        await laptop.DescribeAsync(machines, Settings);
        await laptop.ApplyAsync();

        foreach (var machine in machines)
        {
            await machine.MustAsync("rm /etc/kubernetes/kubelet.conf");
            Assert.Equal(machine.Name == "cp1" ? "Repair cp1" : "JoinWorker w1", await laptop.ApplyAsync());
        }

        // Now its kubelet cannot even start.
        await machines[0].MustAsync("rm /etc/kubernetes/kubelet.conf");
        await machines[0].RebootAsync();
        Assert.StartsWith("Repair cp1", await laptop.ApplyAsync(), StringComparison.Ordinal);
        laptop.Site.HasPassed = true;
    }

    private static string Until(string condition) => $"until {condition}; do sleep 0.02; done";

    private static async Task<string> StateAsync(SshDatacenter laptop, DebianMachine plane) =>
        await plane.MustAsync($"cat {Files} /etc/systemd/system/kubelet.service")
        + await laptop.KubectlAsync("get configmaps -n kube-system kubeadm-config kubelet-config -o 'jsonpath={.items[*].data}'")
        + await laptop.KubectlAsync("get nodes -o 'jsonpath={.items[*].spec.unschedulable} {.items[*].status.conditions[*].status}'");
}
