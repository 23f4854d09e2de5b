using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Documents;

namespace Ballast.Integration.Tests.Releases;

/// <summary>Ballast works where it is installed, away from the checkout.</summary>
public sealed class PackageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-package-").FullName;

    [Fact]
    public Task A_cluster_starts_from_the_Debian_package() => InstallAndStartAsync(ConsoleCommand.Root());

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_cluster_starts_from_a_package_built_from_a_git_URL()
    {
        (await Shell.RunAsync("git", ["clone", "--depth=1", $"file://{ConsoleCommand.Root()}", $"{_folder}/clone"])).MustSucceed();
        await InstallAndStartAsync($"{_folder}/clone");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task One_program_packed_twice_gives_the_same_files()
    {
        string[] formats = ["--format=tar", "--format=deb", "--format=rpm", "--format=tool"];
        await PackAsync(ConsoleCommand.Root(), $"{_folder}/first", formats);
        await PackAsync(ConsoleCommand.Root(), $"{_folder}/second", formats);

        Assert.Equal(File.ReadLines($"{_folder}/first/SHA256SUMS"), File.ReadLines($"{_folder}/second/SHA256SUMS"));
    }

    [Theory]
    [InlineData("--output is missing")]
    [InlineData("\"x86\" is not one of amd64, arm64", "--output=unused", "--arch", "x86")]
    [InlineData("--native is only for", "--output=unused", "--arch=arm64", "--native")]
    public async Task A_wrong_command_line_is_named(string sentence, params string[] arguments)
    {
        var refused = await Shell.RunAsync($"{ConsoleCommand.Root()}/ballast", ["package", .. arguments]);
        Assert.Equal(2, refused.Code);
        Assert.Contains(sentence, refused.Error, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <returns>The path of the last package.</returns>
    private static async Task<string> PackAsync(string checkout, string output, params string[] formats)
    {
        var architecture = (await Shell.RunAsync("dpkg", ["--print-architecture"])).Output.Trim();
        string[] arguments = ["package", "--output", output, "--arch", architecture, "--no-native", .. formats];
        // Clusters run without the public CAs, which a first build needs for NuGet.
        string[] command = ["-u", "SSL_CERT_FILE", "-u", "SSL_CERT_DIR", $"{checkout}/ballast", .. arguments];
        return (await Shell.RunAsync("env", command, limit: TimeSpan.FromMinutes(20))).MustSucceed().Lines[^1];
    }

    private async Task InstallAndStartAsync(string checkout)
    {
        var package = await PackAsync(checkout, $"{_folder}/dist", "--format=deb");
        (await Shell.RunAsync("env", ["-C", $"{_folder}/dist", "sha256sum", "--check", "SHA256SUMS"])).MustSucceed();
        (await Shell.RunAsync("dpkg-deb", ["--extract", package, _folder], limit: TimeSpan.FromMinutes(2))).MustSucceed();

        var home = Assert.Single(Directory.GetDirectories($"{_folder}/opt/ballast"));
        var version = (await Shell.RunAsync($"{home}/ballast", ["--version"])).Output.Trim();
        Assert.Matches(@"^\d+\.\d+\.\d+-g[0-9a-f]{8,}$", version);
        Assert.Equal(version, Path.GetFileName(home));
        Assert.Contains("--etcd-servers", (await Shell.RunAsync($"{home}/kube-apiserver", ["--help"])).Output, StringComparison.Ordinal);
        var notices = await File.ReadAllTextAsync($"{home}/share/THIRD-PARTY-NOTICES.txt", TestContext.Current.CancellationToken);
        var sbom = JsonNode.Parse(await File.ReadAllTextAsync($"{home}/share/sbom.cdx.json", TestContext.Current.CancellationToken))!;
        var shipped = sbom["components"]!.AsArray().Select(component => $"{component!["name"]} {component["version"]}").ToList();
        Assert.Contains(shipped, package => package.StartsWith("KubernetesClient ", StringComparison.Ordinal));
        Assert.Contains(shipped, package => package.StartsWith("Microsoft.NETCore.App.Runtime.", StringComparison.Ordinal));
        Assert.All(shipped, package => Assert.Matches($@"\n{Regex.Escape(package)}\n  License: \w", notices));

        await using var cluster = await TestCluster.UpWithAsync($"{home}/ballast", "--control-planes", "1", "--workers", "0");
        var images = await cluster.KubectlAsync("get", "pods", "-n", "kube-system", "-o", "jsonpath={..image}");
        Assert.Contains($"ballast/kube-apiserver:v{version}", images, StringComparison.Ordinal);
    }
}
