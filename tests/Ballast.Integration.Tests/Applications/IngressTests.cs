using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>The file that the tutorial ends with: images, manifests and the real Traefik.</summary>
[Trait("Category", "Long")]
public sealed class IngressTests(ITestOutputHelper output) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-ingress-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_application_answers_behind_the_ingress_also_when_its_node_is_lost()
    {
        await Tutorial.PrepareAsync(_folder);
        var file = Path.Join(_folder, "cluster.yaml");
        await using var cluster = await TestCluster.UpOnDiskAsync(
            "--network",
            "namespaces",
            "--runtime",
            "containerd",
            "--control-planes",
            "1"
        );
        var first = await cluster.UpAgainAsync("-f", file);
        var address = Regex.Match(first.Output, @"ingress +([\d.]+), ports 80").Groups[1].Value;
        await AnswersAsync("http");
        await AnswersAsync("https");
        Assert.Equal(address, await cluster.KubectlAsync("get", "ingress/web", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}"));
        Assert.Contains("Nothing to change.", (await cluster.UpAgainAsync("-f", file)).Lines);
        await FollowsTheSpecificationAsync(cluster, address);

        var drill = await cluster.BallastAsync(TimeSpan.FromMinutes(5), "drill", "ingress-lost", "-o", "json");
        output.WriteLine(string.Join('\n', Regex.Matches(drill.Output, @"""name"": ""ingress [^}]*").Select(found => found.Value)));
        Assert.Contains("\"verdict\": \"passed\"", drill.MustSucceed().Output, StringComparison.OrdinalIgnoreCase);

        (await cluster.BallastAsync("image", "remove", "localhost/web:1")).MustSucceed();
        var grown = await cluster.UpAgainAsync("-f", file, "--workers", "3");
        Assert.Matches(@"worker-1 +Load web.tar\n(.*\n)* +worker-3 +Load web.tar, traefik.tar\n", grown.Output);
        Assert.Matches("localhost/traefik:1 .*worker-3", (await cluster.BallastAsync("image", "list")).Output);

        await File.WriteAllTextAsync(file, "manifests: [web.yaml]", TestContext.Current.CancellationToken);
        Assert.Contains(
            "deployment.apps/ballast-ingress in kube-system pruned",
            (await cluster.UpAgainAsync("-f", file)).Output,
            StringComparison.Ordinal
        );

        Task AnswersAsync(string scheme) =>
            TestCluster.EventuallyAsync(
                async () =>
                    (
                        await Shell.RunAsync("curl", ["--noproxy", "*", "-ksm5", "-H", "Host: web.example.com", $"{scheme}://{address}"])
                    ).Output.StartsWith("web-", StringComparison.Ordinal),
                TimeSpan.FromMinutes(1),
                $"the application answers at {scheme}://{address}"
            );
    }

    /// <summary>The application has none of these paths, so it answers 404. The Service <c>empty</c> has no pods.</summary>
    private static async Task FollowsTheSpecificationAsync(TestCluster cluster, string address)
    {
        await cluster.KubectlAsync("create", "service", "clusterip", "empty", "--tcp=80");
        await cluster.KubectlAsync(
            "create",
            "ingress",
            "more",
            "--annotation=kubernetes.io/ingress.class=ballast",
            "--rule=web.example.com/api*=empty:80",
            "--rule=web.example.com/docs/*=empty:80"
        );
        await TestCluster.EventuallyAsync(
            async () => await CodeAsync("/api") == "503",
            TimeSpan.FromMinutes(1),
            "a path without pods gets 503"
        );
        Assert.Equal(["503", "404", "503", "200"], await Task.WhenAll("/api/v1 /apiary /docs /".Split().Select(CodeAsync)));
        await cluster.KubectlAsync("delete", "ingress/more");

        async Task<string> CodeAsync(string path) =>
            (
                await Shell.RunAsync(
                    "curl",
                    [
                        "--noproxy",
                        "*",
                        "-sm5",
                        "-o",
                        "/dev/null",
                        "-w",
                        "%{http_code}",
                        "-H",
                        "Host: web.example.com",
                        $"http://{address}{path}",
                    ]
                )
            ).Output;
    }
}
