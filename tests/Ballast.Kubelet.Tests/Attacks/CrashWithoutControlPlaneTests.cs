using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>A container crashes, and its environment comes from an API that may be down.</summary>
public sealed class CrashWithoutControlPlaneTests : KubeletOnFakeCri
{
    [Theory]
    [InlineData(true, "old")]
    [InlineData(false, "new")]
    public async Task It_restarts_with_the_newest_values_that_can_be_had(bool isDown, string expected)
    {
        var maps = Client.Resources<V1ConfigMap>();
        var settings = new V1ConfigMap
        {
            Metadata = new() { NamespaceProperty = "default", Name = "settings" },
            Data = new Dictionary<string, string> { ["mode"] = "old" },
        };
        await maps.CreateAsync(settings, Cancel);
        await CreateAsync(p => p.Spec.Containers[0].EnvFrom = [new() { ConfigMapRef = new() { Name = "settings" } }]);
        Run(Runtime);
        await Until("default", "pod", IsReady, "readiness");
        await maps.MergePatchAsync("default", "settings", new { data = new { mode = "new" } }, Cancel);

        if (isDown)
            Server.Intercept = (_, _) => throw new HttpRequestException("connection refused");
        var crashed = Fake.Containers.Keys.Single();
        Fake.End(crashed, 1, "Error");

        await Eventually.TrueAsync(() => Fake.Containers.Count == 2, "the restart");
        Assert.Equal(expected, Fake.Containers.Single(c => c.Key != crashed).Value.Config.Envs.Single(e => e.Key == "mode").Value);
    }
}
