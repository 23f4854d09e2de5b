using System.Runtime.InteropServices;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Releases;

[Trait("Category", "Long")]
public sealed class NativePackageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-native-").FullName;

    [Fact]
    public async Task A_cluster_goes_from_the_native_program_to_ReadyToRun_and_back()
    {
        Assert.SkipUnless(RuntimeInformation.ProcessArchitecture == Architecture.X64, "only amd64 has a native program");
        var native = await UnpackAsync(await DebianPackage.InAsync($"{_folder}/dist", "--native"), "native");
        var readyToRun = await UnpackAsync(await DebianPackage.BuildAsync($"{_folder}/other", "--no-native"), "ready-to-run");
        Assert.False(File.Exists($"{native}.dll"));
        Assert.True(File.Exists($"{readyToRun}.dll"));
        Assert.DoesNotContain("[AVX2]", await PreflightWithoutAvx2Async(native), StringComparison.Ordinal);
        Assert.Contains("[AVX2]", await PreflightWithoutAvx2Async(readyToRun), StringComparison.Ordinal);
        await using var cluster = await TestCluster.UpWithAsync(native, "--control-planes", "1", "--workers", "1");
        await cluster.KubectlAsync("create", "secret", "generic", "kept", "--from-literal=a=b");

        foreach (var (index, next) in new[] { readyToRun, native }.Index())
        {
            (await Shell.RunAsync(next, ["upgrade", "apply", "--yes", .. cluster.Selection], limit: TimeSpan.FromMinutes(3))).MustSucceed();

            Assert.Equal([next], (await cluster.ProgramsAsync()).Distinct());
            Assert.Equal("Yg==", await cluster.KubectlAsync("get", "secret", "kept", "-o", "jsonpath={.data.a}"));
            await cluster.KubectlAsync("create", "deployment", $"web-{index}", "--image=x");
            await cluster.KubectlAsync("rollout", "status", $"deployment/web-{index}", "--timeout=40s");
            await cluster.KubectlAsync("delete", "deployment", $"web-{index}");
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<string> PreflightWithoutAvx2Async(string program)
    {
        const string Script = """
            ip link set lo up
            DOTNET_EnableAVX2=0 "$1" init phase preflight --root-dir "$2" \
              --apiserver-advertise-address 127.0.0.1 --control-plane-endpoint 127.0.0.1:6443 2>&1
            """;
        return (await Shell.RunAsync("unshare", ["--net", "sh", "-ec", Script, "sh", program, $"{_folder}/host"])).MustSucceed().Output;
    }

    private async Task<string> UnpackAsync(string package, string name)
    {
        (await Shell.RunAsync("dpkg-deb", ["--extract", package, $"{_folder}/{name}"], limit: TimeSpan.FromMinutes(2))).MustSucceed();
        return $"{Assert.Single(Directory.GetDirectories($"{_folder}/{name}/opt/ballast"))}/ballast";
    }
}
