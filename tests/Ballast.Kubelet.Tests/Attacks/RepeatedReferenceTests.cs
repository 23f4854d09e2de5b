using System.Text.Json;
using Ballast.Kubelet.Api;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Kubelet.Volumes;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>A small pod names one large Secret over and over, and its node pays for every copy.</summary>
public sealed class RepeatedReferenceTests : KubeletOnFakeCri
{
    private ClusterObjects Objects => new(Client, TimeProvider.System, NullLoggerFactory.Instance);

    [Fact]
    public async Task As_files_of_its_volumes()
    {
        await CreateSecretAsync("key", new byte[1 << 20]);
        var content = new VolumeContent(Objects, TimeProvider.System);
        var volume = new V1Volume
        {
            Name = "a",
            Secret = new() { SecretName = "s", Items = Many(100, name => new V1KeyToPath { Key = "key", Path = name }) },
        };
        for (var refresh = 0; refresh < 2; refresh++)
            Assert.Equal(100, (await content.ReadAsync(Build.Pod(), volume, Cancel)).Count);
        await Assert.ThrowsAsync<RuntimeException>(() => content.ReadAsync(Build.Pod(), volume with { Name = "b" }, Cancel));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task As_variables(bool withEnvFrom)
    {
        await CreateSecretAsync("key", new byte[1 << 20]);
        var container = Build.App("app");
        if (withEnvFrom)
            container.EnvFrom = Many(3, name => new V1EnvFromSource
            {
                Prefix = name,
                SecretRef = new() { Name = "s" },
            });
        else
            container.Env = Many(3, name => new V1EnvVar
            {
                Name = name,
                ValueFrom = new()
                {
                    SecretKeyRef = new() { Name = "s", Key = "key" },
                },
            });
        Run(Runtime);
        await CreateAsync(pod => pod.Spec.Containers = [container]);
        await UntilApp(app => app.State.Waiting?.Message == "argument list too long", "it is refused");
    }

    [Fact]
    public async Task As_logins_to_a_registry()
    {
        var auths = Many(100, name => $"docker.io/{name}").ToDictionary(server => server, _ => new { username = "u", password = "p" });
        await CreateSecretAsync(".dockerconfigjson", JsonSerializer.SerializeToUtf8Bytes(new { auths }));
        var pod = Build.Pod();
        pod.Spec.ImagePullSecrets = Many(10, _ => new V1LocalObjectReference { Name = "s" });
        Assert.Equal(32, (await PullSecrets.ForAsync(Objects, pod, "image", Cancel)).Count);
    }

    [Fact]
    public void Resolver_options_take_linear_work()
    {
        var pod = Build.Pod();
        pod.Spec.DnsPolicy = "None";
        pod.Spec.DnsConfig = new() { Options = Many(5000, name => new V1PodDNSConfigOption { Name = name }) };
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(5000, new PodDns([], "").For(pod).Options.Count);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20 << 20);
    }

    private static List<T> Many<T>(int count, Func<string, T> named) => [.. Enumerable.Range(0, count).Select(i => named($"n{i}"))];

    private Task<V1Secret> CreateSecretAsync(string key, byte[] value) =>
        Client
            .Resources<V1Secret>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "s", NamespaceProperty = "default" },
                    Data = new Dictionary<string, byte[]> { [key] = value },
                },
                Cancel
            );
}
