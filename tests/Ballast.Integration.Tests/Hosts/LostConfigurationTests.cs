namespace Ballast.Integration.Tests.Hosts;

/// <summary>Somebody deletes the ConfigMaps with the cluster's settings, or a key of them.</summary>
public sealed class LostConfigurationTests
{
    private const string Hardened = """
        {apiVersion: kubeadm.k8s.io/v1beta4, kind: ClusterConfiguration, profile: cis}
        ---
        {apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, seccompDefault: true}
        """;

    [Fact]
    public async Task No_command_replaces_a_protection_with_a_default()
    {
        await using var network = await LoneMachine.NetworkAsync();
        var (machine, file) = (new LoneMachine(network), Path.Combine(network.Folder, "config.yaml"));
        await File.WriteAllTextAsync(file, Hardened, TestContext.Current.CancellationToken);
        await machine.InitAsync("--config", file);

        await InKubeSystemAsync("delete", "configmap/kubeadm-config", "configmap/kubelet-config");
        Assert.Contains(
            "init phase upload-config --config FILE",
            (await machine.BallastAsync("upgrade", "plan")).Error,
            StringComparison.Ordinal
        );
        var guess = await Assert.ThrowsAsync<InvalidOperationException>(() => machine.InitAsync("phase", "upload-config"));
        Assert.Contains("defaults cannot replace it", guess.Message, StringComparison.Ordinal);

        await File.WriteAllTextAsync(
            file,
            $"{{name: kubernetes, profile: cis, hosts: [{{address: {network.Address(11)}, role: control-plane}}]}}",
            TestContext.Current.CancellationToken
        );
        await machine.InitAsync("phase", "upload-config", "--config", file);
        Assert.Contains(
            "seccompDefault: true",
            await InKubeSystemAsync("get", "configmap/kubelet-config", "-o", "yaml"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("audit-policy-file", await PlanWithAsync("\"cis\""), StringComparison.Ordinal);

        foreach (var unreadable in new[] { "null", "\"CIS\"" })
            Assert.Contains("runs with profile: cis", await PlanWithAsync(unreadable), StringComparison.Ordinal);
        Assert.Contains("--audit-policy-file removed", await PlanWithAsync("\"none\""), StringComparison.Ordinal);

        Task<string> InKubeSystemAsync(params string[] arguments) => machine.KubectlAsync([.. arguments, "-n", "kube-system"]);

        async Task<string> PlanWithAsync(string profile)
        {
            await InKubeSystemAsync("patch", "configmap/kubeadm-config", "-p", $$"""{"data": {"Profile": {{profile}} } }""");
            var plan = await machine.BallastAsync("upgrade", "plan", "-o", "json");
            return plan.Output + plan.Error;
        }
    }
}
