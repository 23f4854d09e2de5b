using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary><c>flanneld</c> and the CNI plugin <c>flannel</c>, built without cgo, in the folder that <c>FLANNEL_BIN</c> names.</summary>
[Trait("Category", "Long")]
public sealed partial class FlannelTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>With the rights and capabilities that Flannel asks for. The pod borrows iptables from its machine.</summary>
    private const string Flannel = $$$"""
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: flannel}
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: flannel}
        spec:
          selector: {matchLabels: {app: flannel}}
          template:
            metadata: {labels: {app: flannel}}
            spec:
              hostNetwork: true
              serviceAccountName: flannel
              tolerations: [{operator: Exists, effect: NoSchedule}]
              initContainers:
              - name: install
                image: {{{ContainerCluster.Image}}}
                command:
                - sh
                - -ec
                - |
                  cp -f /srv/flannel /plugins/flannel
                  echo '{"Network": "10.244.0.0/16", "Backend": {"Type": "vxlan"}}' >/run/flannel/net-conf.json
                  echo '{"name": "cbr0", "cniVersion": "0.3.1",
                    "plugins": [{"type": "flannel", "delegate": {"hairpinMode": true, "isDefaultGateway": true}}]}' >/networks/10-flannel.conflist
                volumeMounts:
                - {name: srv, mountPath: /srv}
                - {name: run, mountPath: /run/flannel}
                - {name: plugins, mountPath: /plugins}
                - {name: networks, mountPath: /networks}
              containers:
              - name: flannel
                image: {{{ContainerCluster.Image}}}
                command: [/srv/flanneld, --ip-masq, --kube-subnet-mgr, --net-config-path=/run/flannel/net-conf.json]
                securityContext: {capabilities: {add: [NET_ADMIN, NET_RAW]}}
                env:
                - {name: PATH, value: "/usr/sbin:/bin"}
                - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}} }
                - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}} }
                volumeMounts:
                - {name: srv, mountPath: /srv}
                - {name: run, mountPath: /run/flannel}
                - {name: usr, mountPath: /usr, readOnly: true}
                - {name: usr, mountPath: /lib, subPath: lib, readOnly: true}
                - {name: usr, mountPath: /lib64, subPath: lib64, readOnly: true}
                - {name: alternatives, mountPath: /etc/alternatives, readOnly: true}
              volumes:
              - {name: srv, hostPath: {path: /srv}}
              - {name: run, hostPath: {path: /run/flannel, type: DirectoryOrCreate}}
              - {name: plugins, hostPath: {path: /opt/cni/bin}}
              - {name: networks, hostPath: {path: /etc/cni/net.d}}
              - {name: usr, hostPath: {path: /usr}}
              - {name: alternatives, hostPath: {path: /etc/alternatives}}
        """;

    [Fact]
    public async Task Pods_reach_Services_across_subnets_through_Flannel_and_policies_hold()
    {
        var programs = Environment.GetEnvironmentVariable("FLANNEL_BIN");
        Assert.SkipWhen(string.IsNullOrEmpty(programs), "set FLANNEL_BIN to a folder with flanneld and the CNI plugin flannel");
        await using var datacenter = await SshDatacenter.CreateAsync(hasBallast: true);
        var (site, machines) = (datacenter.Site, await datacenter.AddAsync(("cp1", 1), ("worker-1", 2)));
        await machines[1].MustAsync(JoinCommand().Match(await machines[0].MustAsync("ballast init --skip-phases addon/pod-network")).Value);
        File.Copy(machines[0].PathOf("/etc/kubernetes/admin.conf"), $"{site.Folder}/admin.conf");
        foreach (var machine in machines)
        {
            foreach (var program in new[] { "flanneld", "flannel" })
                File.Copy(Path.Combine(programs, program), machine.PathOf($"/srv/{program}"));
        }

        await site.KubectlAsync("taint nodes cp1 node-role.kubernetes.io/control-plane-");
        await DebianTests.DeployAsync(site, machines);
        await site.KubectlAsync("create clusterrole flannel --verb get,list,watch,patch --resource pods,nodes,nodes/status");
        await site.KubectlAsync("create clusterrolebinding flannel --clusterrole flannel --serviceaccount kube-system:flannel");
        await site.KubectlAsync("-n kube-system apply --validate=false -f -", Flannel);

        await DebianTests.AnswersAcrossZonesAsync(site, machines);
        var other = await site.KubectlAsync("get pods -l app=worker-1 -o 'jsonpath={.items[0].status.podIP}'");
        Assert.Contains("dev flannel.1", await machines[0].MustAsync($"ip route get {other}"), StringComparison.Ordinal);
        await TestCluster.EventuallyAsync(() => machines[0].MustAsync("ballast status")!, Timeout, "nothing is wrong");

        await site.KubectlAsync(
            "apply --validate=false -f -",
            "---\n{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: none}, spec: {podSelector: {}}}"
        );
        await TestCluster.EventuallyAsync(
            async () =>
                await site.KubectlAsync($"exec deployment/cp1 -- sh -c 'timeout 3 wget -qO- {other}:8080 || echo blocked'") == "blocked",
            Timeout,
            "the policy holds"
        );
        site.HasPassed = true;
    }

    [GeneratedRegex("ballast join .*")]
    private static partial Regex JoinCommand();
}
