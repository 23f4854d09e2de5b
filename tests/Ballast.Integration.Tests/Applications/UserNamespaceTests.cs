namespace Ballast.Integration.Tests.Applications;

[Trait("Category", "Long")]
public sealed class UserNamespaceTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-2";

    [Fact]
    public async Task Root_of_a_pod_with_a_user_namespace_is_somebody_else_on_the_node()
    {
        var handlers = await FieldAsync($"node/{Worker}", "{.status.runtimeHandlers[*].features.userNamespaces}");
        Assert.SkipUnless(handlers.Contains("true", StringComparison.Ordinal), "it takes containerd 2 (set CONTAINERD) and runc 1.2");

        await CreatePodAsync(
            "app",
            Worker,
            "sleep 1000",
            "volumeMounts: [{name: v, mountPath: /v}]",
            "hostUsers: false, volumes: [{name: v, emptyDir: {}}]"
        );
        await ReadyAsync("app");

        const string Script = "touch /v/file; echo -n $(id -u; cat /proc/self/uid_map; stat -Lc %u /v/file /var/run/secrets/*/*/token)";
        Assert.Equal("0 0 65536 65536 0 0", await KubectlAsync("exec", "app", "--", "sh", "-c", Script));
    }
}
