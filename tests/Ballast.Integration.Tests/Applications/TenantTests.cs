using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>Somebody with the role <c>edit</c> in one namespace wants more than that.</summary>
public sealed class TenantTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string ControlPlane = "control-plane-1";

    [Fact]
    public async Task A_pod_cannot_reach_into_its_node_until_an_administrator_allows_it()
    {
        (string Container, string Spec)[] escapes =
        [
            ("securityContext: {privileged: true}", ""),
            ("", "volumes: [{name: root, hostPath: {path: /}}]"),
            ("", "hostPID: true"),
            ("", "hostNetwork: true"),
        ];
        foreach (var (container, spec) in escapes)
            await RefusedAsync("violates PodSecurity \"baseline:latest\"", CreatePodAsync("escape", ControlPlane, "id", container, spec));
        await KubectlAsync("create", "rolebinding", "tenant", "--clusterrole=edit", "--user=tenant");
        await RefusedAsync(
            "cannot patch",
            KubectlAsync("label", "namespace", Namespace, "pod-security.kubernetes.io/enforce=privileged", "--as=tenant")
        );
        const string Tracer = """
            {"spec": {"containers": [{"name": "a", "image": "localhost/a", "securityContext": {"capabilities": {"add": ["SYS_PTRACE"]}}}]}}
            """;
        await RefusedAsync("SYS_PTRACE", KubectlAsync("run", "tracer", "--image=localhost/a", "--overrides", Tracer, "--as=tenant"));

        // As a CSI driver does.
        await AllowPrivilegedAsync();
        await CreatePodAsync(
            "allowed",
            ControlPlane,
            "mkdir /k/disk; mount -t tmpfs disk /k/disk; exec sleep 1000",
            "securityContext: {privileged: true}, volumeMounts: [{name: k, mountPath: /k, mountPropagation: Bidirectional}]",
            "hostNetwork: true, volumes: [{name: k, hostPath: {path: /var/lib/kubelet, type: Directory}}]"
        );
        await ReadyAsync("allowed");
        var disk = Path.Combine(Cluster.HostFolder(ControlPlane), "var/lib/kubelet/disk");
        await TestCluster.EventuallyAsync(() => Task.FromResult(MountTable.Contains(disk)), Timeout, "its mount reaches its own node");
    }

    [Fact]
    public async Task A_pod_cannot_pass_for_a_process_of_a_host()
    {
        var host = new HostPaths(Cluster.HostFolder(ControlPlane));
        await CreatePodAsync(
            "app",
            "worker-1",
            "sleep 1000; echo impostor",
            $"env: [{{name: {HostProcesses.Marker}, value: {host.Root}}}]"
        );
        await ReadyAsync("app");
        Assert.DoesNotContain(new HostProcesses(host).List(), p => p.Command().Contains("sleep 1000; echo impostor"));
    }

    [Fact]
    public async Task A_host_port_opens_the_nodes_loopback_to_no_pod()
    {
        var network = $"--net={new HostPaths(Cluster.HostFolder("worker-1")).NetworkNamespace}";
        await AllowPrivilegedAsync();
        await CreatePodAsync(
            "private",
            "worker-1",
            "exec httpd -f -p 127.0.0.9:8099",
            "readinessProbe: {tcpSocket: {host: 127.0.0.9, port: 8099}, periodSeconds: 1}",
            "hostNetwork: true"
        );
        await CreatePodAsync(
            "app",
            "worker-1",
            "exec httpd -f",
            "ports: [{containerPort: 80, hostPort: 8098}], securityContext: {privileged: true}"
        );
        await Task.WhenAll(ReadyAsync("private"), ReadyAsync("app"));
        await KubectlAsync("exec", "app", "--", "sh", "-ec", "ip address flush dev lo; echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet");

        Assert.Equal("closed\n", await KnockAsync());
        await OnNodeAsync("busybox nc -w 5 127.0.0.1 8098 -e true");
        await OnNodeAsync("iptables -t mangle -S KUBE-IPTABLES-HINT || nft list chain ip mangle KUBE-IPTABLES-HINT");
        await OnNodeAsync("grep -x 0 /proc/sys/net/ipv6/conf/cni0/accept_ra");

        // With as many rules as before, the kubelet leaves the table alone.
        await OnNodeAsync($"nft '{LocalnetRule.Script.Replace("drop", "accept", StringComparison.Ordinal)}'");
        Assert.Equal("open\n", await KnockAsync());
        Assert.Contains("the kubelet's rule is missing", (await Cluster.BallastAsync("doctor", "--cis")).Output, StringComparison.Ordinal);
        await OnNodeAsync($"nft '{LocalnetRule.Removal}'");
        await TestCluster.EventuallyAsync(async () => await KnockAsync() == "closed\n", Timeout, "the rule is back");
        Assert.DoesNotContain("rule is missing", (await Cluster.BallastAsync("doctor", "--cis")).Output, StringComparison.Ordinal);

        Task<string> KnockAsync() =>
            KubectlAsync("exec", "app", "--", "sh", "-c", "nc -w 2 127.0.0.9 8099 -e true && echo open || echo closed");

        async Task OnNodeAsync(string script) => (await Shell.RunAsync("nsenter", [network, "sh", "-c", script])).MustSucceed();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_external_IP_gets_no_address_of_a_pod_and_one_on_the_subnet_only_where_a_node_has_it()
    {
        var node = await FieldAsync("node/worker-1", "{.status.addresses[0].address}");
        var neighbour = node[..node.LastIndexOf('.')] + ".249";
        await ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: thief}
            spec: {ports: [{port: 80}], externalIPs: [10.244.250.1, {{neighbour}}, 203.0.113.1]}
            """
        );
        await TestCluster.EventuallyAsync(() => ServesAsync("203.0.113.1"), Timeout, "the Service has its rules");
        Assert.False(await ServesAsync("10.244.250.1") || await ServesAsync(neighbour));

        await OnWorkerAsync("ip", "address", "add", neighbour + "/32", "dev", "lo");
        await TestCluster.EventuallyAsync(() => ServesAsync(neighbour), Timeout, "the node serves its virtual address");
        await OnWorkerAsync("ip", "address", "delete", neighbour + "/32", "dev", "lo");

        async Task<bool> ServesAsync(string address) =>
            (await OnWorkerAsync("nft", "list", "ruleset")).Output.Contains($"{address} . tcp . 80", StringComparison.Ordinal);
        Task<ShellResult> OnWorkerAsync(params string[] command) =>
            Shell.RunAsync("nsenter", [$"--net={new HostPaths(Cluster.HostFolder("worker-1")).NetworkNamespace}", .. command]);
    }

    private static async Task RefusedAsync(string words, Task attempt) =>
        Assert.Contains(words, (await Assert.ThrowsAsync<InvalidOperationException>(() => attempt)).Message, StringComparison.Ordinal);
}
