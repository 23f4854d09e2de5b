using System.Net;
using Ballast.Admin.Manifests;
using Ballast.Admin.Status;
using Ballast.Backups;
using Ballast.Monitoring.Doctor;
using Ballast.Monitoring.Doctor.Checks;
using Ballast.Monitoring.Observations;

namespace Ballast.Monitoring.Tests.Doctor;

public sealed class CheckTests
{
    [Theory]
    [InlineData(false, 1, 0, "backups certificates")]
    [InlineData(false, 3, 1, "backups certificates")]
    [InlineData(false, 5, 2, "backups certificates")]
    [InlineData(true, 1, 0, "etcd-quorum etcd-tls etcd-exposure etcd-size etcd-version backups certificates zones")]
    [InlineData(true, 3, 1, "etcd-version certificates zones")]
    public async Task Defaults_raise_no_alarm(bool k3s, int controlPlanes, int budget, string unseen)
    {
        var diagnosis = Diagnosis.Of(
            await SampleCluster.FactsAsync(k3s ? SampleCluster.K3s(controlPlanes) : SampleCluster.Kubeadm(controlPlanes))
        );
        Assert.DoesNotContain(diagnosis.Findings, f => f.Severity >= Severity.Warning);
        Assert.Equal(unseen.Split(' '), diagnosis.Findings.Where(f => f.Severity == Severity.Unknown).Select(f => f.Check));
        Assert.Equal(budget, diagnosis.Budget!.MayFail);
    }

    [Theory]
    [InlineData("failure-budget", Severity.Warning, "cp2, type: Ready", "cp2")]
    [InlineData("failure-budget", Severity.Critical, "'True'", "'False'")]
    [InlineData(
        "failure-budget",
        Severity.Ok,
        ", type: Ready, status: 'True'",
        ", type: Ready, status: 'False', message: NetworkReady=false"
    )]
    [InlineData(
        "failure-budget",
        Severity.Ok,
        "[{type: Ready, status: 'True'}]",
        "[], containerStatuses: [{name: etcd, ready: true}, {name: kube-apiserver, ready: true}, "
            + "{name: kube-scheduler, ready: true}, {name: kube-controller-manager, ready: true}]"
    )]
    [InlineData("failure-budget", Severity.Unknown, "name: etcd", "name: other")]
    [InlineData("control-planes", Severity.Warning, "cp2, containers: [{name: kube-scheduler", "cp2, containers: [{name: other")]
    [InlineData("control-planes", Severity.Unknown, "node-role.kubernetes.io/control-plane", "managed")]
    [InlineData("etcd-quorum", Severity.Warning, "cp2, containers: [{name: etcd", "cp2, containers: [{name: other")]
    [InlineData("etcd-quorum", Severity.Warning, "cp2, type: Ready", "cp2")]
    [InlineData("kubeconfigs", Severity.Warning, "api.test", "10.0.0.1")]
    [InlineData("kubeconfigs", Severity.Warning, "api.test", "cp2")]
    [InlineData("kubeconfigs", Severity.Ok, "api.test:6443", "10.0.0.1:6444")]
    [InlineData("leader-election", Severity.Critical, "--leader-elect=true", "--leader-elect=false")]
    [InlineData("leader-election", Severity.Critical, "11:59:59", "11:58:00")]
    [InlineData("etcd-tls", Severity.Critical, "peer-urls=https", "peer-urls=http")]
    [InlineData("etcd-tls", Severity.Critical, "etcd-servers=https", "etcd-servers=http")]
    [InlineData("etcd-tls", Severity.Critical, "--client-cert-auth=true, --trusted-ca-file=ca.crt,", "")]
    [InlineData("etcd-tls", Severity.Unknown, "--client-cert-auth=true, --trusted-ca-file", "--config-file")]
    [InlineData("etcd-exposure", Severity.Advice, "10.0.0.2:2379", "0.0.0.0:2379")]
    [InlineData("etcd-size", Severity.Warning, "2.1e+06", "1.8e+09")]
    [InlineData("etcd-size", Severity.Critical, "--client-cert-auth=true", "--quota-backend-bytes, '2100000'")]
    [InlineData("etcd-latency", Severity.Warning, "45.5", "2000")]
    [InlineData("etcd-latency", Severity.Advice, "9000", "90")]
    [InlineData("etcd-latency", Severity.Unknown, "9000", "0")]
    [InlineData("etcd-version", Severity.Critical, "3.6.5", "3.5.1")]
    [InlineData("etcd-version", Severity.Advice, "3.6.5", "3.4.45")]
    [InlineData("etcd-version", Severity.Ok, "3.6.5", "3.7.1")]
    [InlineData("nodes", Severity.Warning, "cp2, type: Ready", "cp2")]
    [InlineData("nodes", Severity.Warning, "cp2, type: Ready", "cp2, type: DiskPressure, status: 'True'}, {type: Ready")]
    [InlineData("pod-network", Severity.Warning, "reason: cp2,", "type: PodNetworkPartitioned, status: 'True'}, {")]
    [InlineData("pod-network", Severity.Warning, "reason: cp2,", "type: PodNetworkFailing, status: 'True'}, {")]
    [InlineData("nodes", Severity.Warning, "reason: cp2,", "type: PodSyncFailing, status: 'True'}, {")]
    [InlineData("pod-network", Severity.Warning, "reason: cp2,", "type: LargePacketsLost, status: 'True'}, {")]
    [InlineData("pod-network", Severity.Ok, "reason: cp2,", "type: PodNetworkPartitioned, status: 'False'}, {")]
    [InlineData("extensions", Severity.Warning, "ready: true", "ready: false")]
    [InlineData("zones", Severity.Advice, "zone-2", "zone-1")]
    [InlineData("zones", Severity.Unknown, "zone-2", "''")]
    [InlineData("control-plane-workloads", Severity.Advice, "DaemonSet", "ReplicaSet")]
    [InlineData("fencing", Severity.Warning, "name: cni,", "name: cni, labels: {ballast.dev/fencing: 'true'},")]
    [InlineData("disruption-budgets", Severity.Warning, "desiredHealthy: 2", "desiredHealthy: 3")]
    [InlineData("disruption-budgets", Severity.Unknown, "nothing", "poddisruptionbudgets")]
    [InlineData("webhooks", Severity.Warning, "[kube-system, policy]", "[kube-system]")]
    [InlineData("webhooks", Severity.Warning, "[pods]", "[leases]")]
    [InlineData("webhooks", Severity.Warning, "[pods]", "['*'], scope: Cluster")]
    [InlineData("webhooks", Severity.Ok, "[pods]", "[nodes], scope: Namespaced")]
    [InlineData("removed-apis", Severity.Advice, "storage.k8s.io/v1", "storage.k8s.io/v1beta1")]
    [InlineData("removed-apis", Severity.Warning, "release=\"", "release=\"1.37")]
    [InlineData("removed-apis", Severity.Ok, "release=\"", "release=\"1.38")]
    [InlineData("version-skew", Severity.Ok, "kubeletVersion: v1.36", "kubeletVersion: v1.33")]
    [InlineData("version-skew", Severity.Warning, "kubeletVersion: v1.36", "kubeletVersion: v1.32")]
    [InlineData("version-skew", Severity.Warning, "scheduler:v1.36", "scheduler:v1.37")]
    [InlineData("encryption", Severity.Ok, "advertise-address", "encryption-provider-config")]
    [InlineData("encryption", Severity.Critical, "advertise-address=10.0.0.1", "encryption-provider-config=file")]
    [InlineData("audit", Severity.Advice, "advertise-address", "audit-policy-file")]
    [InlineData("audit", Severity.Warning, "advertise-address=10.0.0.1", "audit-policy-file=file, --audit-log-path=log")]
    [InlineData("anonymous-access", Severity.Warning, "system:public-info-viewer", "view")]
    [InlineData("anonymous-access", Severity.Warning, "kube-public", "shop")]
    [InlineData("node-restriction", Severity.Warning, "advertise-address=10.0.0.1", "enable-admission-plugins=AlwaysPullImages")]
    [InlineData("node-restriction", Severity.Warning, "advertise-address=10.0.0.1", "authorization-mode=Node")]
    [InlineData("node-restriction", Severity.Ok, "--advertise-address=10.0.0.1", "'--enable-admission-plugins=A,NodeRestriction'")]
    [InlineData("clocks", Severity.Warning, "11:59:50", "11:57:50")]
    public async Task One_change_to_a_kubeadm_cluster_is_judged(string check, Severity expected, string from, string to) =>
        AssertFinds(check, expected, await SampleCluster.FactsAsync(Changed(SampleCluster.Kubeadm(3), from, to)));

    [Theory]
    [InlineData("etcd-quorum", Severity.Warning, "'True', message: cp2", "'False'")]
    [InlineData("etcd-exposure", Severity.Advice, "10.0.0.2", "203.0.113.2")]
    [InlineData("etcd-exposure", Severity.Ok, "\"server\"", "\"server\",\"--etcd-expose-metrics\",\"true\"")]
    [InlineData("extensions", Severity.Warning, "11:59:30", "11:00:00")]
    [InlineData("backups", Severity.Advice, "readyToUse: true", "readyToUse: false")]
    [InlineData("backups", Severity.Warning, "06-01T00", "05-01T00")]
    [InlineData("encryption", Severity.Ok, "\"server\"", "\"server\",\"--secrets-encryption\"")]
    [InlineData("leader-election", Severity.Critical, "\"server\"", "\"server\",\"--kube-scheduler-arg\",\"leader-elect=false\"")]
    [InlineData("audit", Severity.Unknown, "\"server\"", "garbage")]
    public async Task One_change_to_a_k3s_cluster_is_judged(string check, Severity expected, string from, string to) =>
        AssertFinds(check, expected, await SampleCluster.FactsAsync(Changed(SampleCluster.K3s(3), from, to)));

    [Theory]
    [InlineData("- silent: cp2", "11:59:51", 0)]
    [InlineData("- silent: cp1\n- silent: cp2\n- silent: cp3", "11:59:51", 1)]
    [InlineData("- forbidden: healthz", "11:59:45", 1)]
    [InlineData("- forbidden: healthz", "11:59:35", 0)]
    [InlineData("", "11:59:35", 1)]
    public async Task A_lost_host_is_found_while_its_node_is_still_Ready(string kubelets, string heartbeat, int budget)
    {
        const string lease = "cp2, namespace: kube-node-lease, managedFields: [{time: '2026-06-01T";
        var cluster = Changed(SampleCluster.Kubeadm(3), lease + "11:59:51", lease + heartbeat) + kubelets;
        Assert.Equal(budget, Diagnosis.Of(await SampleCluster.FactsAsync(cluster)).Budget!.MayFail);
    }

    [Theory]
    [InlineData(9000, 4, 1, Severity.Warning)]
    [InlineData(9000, 4, 3, Severity.Ok)]
    [InlineData(9000, 1, 0, Severity.Ok)]
    [InlineData(90, 4, 0, Severity.Warning)]
    [InlineData(90, 4, 4, Severity.Advice)]
    public async Task Recent_writes_outweigh_the_mean(int before, int recent, int fast, Severity expected)
    {
        var facts = await SampleCluster.FactsAsync(Changed(SampleCluster.Kubeadm(1), "9000", $"{before}"));
        List<MetricSample> later =
        [
            new(EtcdLatencyCheck.Count, """{operation="update"}""", before + recent),
            new(EtcdLatencyCheck.Bucket, """{operation="update",le="0.1"}""", fast),
            new(EtcdLatencyCheck.Bucket, """{operation="update",le="1"}""", recent),
        ];
        AssertFinds("etcd-latency", expected, facts with { Servers = new([facts.Endpoint with { LaterMetrics = later }]) });
    }

    [Fact]
    public async Task One_slow_answer_is_no_outage()
    {
        var facts = await SampleCluster.FactsAsync(SampleCluster.Kubeadm(3));
        var slow = facts.Endpoint with { Identity = new(null, "no answer in time") { TimedOut = true } };
        AssertFinds("endpoint", Severity.Unknown, facts with { Endpoint = slow });
        AssertFinds("endpoint", Severity.Critical, facts with { Endpoint = slow with { FailedReadyChecks = new(null, "no answer") } });
    }

    [Fact]
    public async Task One_bad_server_behind_a_good_endpoint_is_found()
    {
        var facts = await SampleCluster.FactsAsync(SampleCluster.Kubeadm(3));
        facts.Servers.Value[1] = facts.Servers.Value[1] with
        {
            Identity = new(new("v1.34.0", TimeSpan.FromMinutes(-2))),
            FailedReadyChecks = new(["[-]etcd failed"]),
            Anonymous = new(new(HttpStatusCode.OK, new("cp2", "apiserver", SampleCluster.Now.AddDays(20)))),
        };
        Assert.All(["endpoint", "clocks", "version-skew", "certificates"], check => AssertFinds(check, Severity.Warning, facts));
        AssertFinds("anonymous-access", Severity.Critical, facts);
    }

    [Theory]
    [InlineData("dns", Severity.Ok, "kubeadm-config", "DNS: 'forwarders: [192.0.2.1]'", "")]
    [InlineData("dns", Severity.Warning, "kubeadm-config", "DNS: 'forwarders: [nonsense]'", "")]
    [InlineData("dns", Severity.Warning, "kubeadm-config", "DNS: 'coreDNS: coredns:1'", "")]
    [InlineData("dns", Severity.Ok, "kubeadm-config", "DNS: 'coreDNS: coredns:1'", "{conditions: {ready: true}}")]
    [InlineData("dns", Severity.Warning, "coredns", "", "")]
    [InlineData("dns", Severity.Warning, "coredns-custom", "", "")]
    [InlineData("dns", Severity.Ok, "coredns", "", "{conditions: {ready: true}}")]
    [InlineData("service-proxy", Severity.Warning, "cilium-config", "kube-proxy-replacement: 'true'", "")]
    [InlineData("service-proxy", Severity.Ok, "cilium-config", "kube-proxy-replacement: 'false'", "")]
    public async Task Settings_that_do_not_go_with_Ballasts_network_are_found(
        string check,
        Severity expected,
        string map,
        string data,
        string pods
    )
    {
        var more = $$"""
            - configmaps: {metadata: {name: {{map}}, namespace: kube-system}, data: { {{data}} } }
            - endpointslices: {metadata: {namespace: kube-system}, ports: [{port: 53}], endpoints: [{{pods}}]}
            - pods: {metadata: {namespace: kube-system}, spec: {nodeName: cp1, containers: [{name: proxy, image: 'ballast/kube-proxy:1'}]} }

            """;
        var cluster = SampleCluster.Kubeadm(1) + more;
        AssertFinds(check, Severity.Ok, await SampleCluster.FactsAsync(cluster));
        AssertFinds(check, expected, await SampleCluster.FactsAsync(Changed(cluster, "'kube-apiserver:", "'ballast/kube-apiserver:")));
    }

    [Fact]
    public async Task A_tenant_reaches_neither_the_terminal_nor_the_shell()
    {
        var budgets = Enumerable
            .Range(0, 50)
            .Select(i =>
                $$$"""- poddisruptionbudgets: {metadata: {name: "\e[2J;reboot {{{i}}}"}, status: {expectedPods: 1, desiredHealthy: 1}}"""
            );
        var findings = Diagnosis.Of(await SampleCluster.FactsAsync(SampleCluster.Kubeadm(3) + string.Join('\n', budgets))).Findings;
        Assert.Equal("and 30 more", findings.Last(f => f.Check == "disruption-budgets").Summary);
        Assert.DoesNotContain(findings, f => f.Summary.Contains('\e') || f.Command.Contains("reboot", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(6, true, Severity.Ok)]
    [InlineData(12, true, Severity.Warning)]
    [InlineData(0, false, Severity.Warning)]
    [InlineData(0, null, Severity.Advice)]
    [InlineData(12, null, Severity.Warning)]
    public void A_backup_must_be_recent_and_proven(int hoursOld, bool? proven, Severity expected)
    {
        var taken = SampleCluster.Now.AddHours(-hoursOld);
        var part = new BackupPart("", 0, "");
        var backup = new StoredBackup(
            new(1, Backup.NameAt(taken), taken, "", 1, 1, part, part),
            proven is { } verdict ? new(1, verdict, taken, "") : null
        );
        Assert.Equal(
            expected,
            BackupsCheck.Judge(new(BackupSchedule.Parse("0 */6 * * *"), taken, [backup]), SampleCluster.Now, "").Severity
        );
    }

    private static string Changed(string yaml, string from, string to)
    {
        Assert.Contains(from, yaml, StringComparison.Ordinal);
        return yaml.Replace(from, to, StringComparison.Ordinal);
    }

    private static void AssertFinds(string check, Severity expected, ClusterFacts facts)
    {
        var worst = Diagnosis.Of(facts).Findings.First(f => f.Check == check);
        Assert.True(expected == worst.Severity, $"{worst}");
        Assert.True(expected is Severity.Ok or Severity.Unknown || worst is { Evidence.Length: > 0, Command.Length: > 0 }, $"{worst}");
    }
}
