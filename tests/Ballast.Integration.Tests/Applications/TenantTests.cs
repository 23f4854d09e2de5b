using Ballast.Admin.Hosts;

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

        await AllowPrivilegedAsync();
        await CreatePodAsync("allowed", ControlPlane, "exec sleep 1000", spec: "hostNetwork: true");
        await ReadyAsync("allowed");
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

    private static async Task RefusedAsync(string words, Task attempt) =>
        Assert.Contains(words, (await Assert.ThrowsAsync<InvalidOperationException>(() => attempt)).Message, StringComparison.Ordinal);
}
