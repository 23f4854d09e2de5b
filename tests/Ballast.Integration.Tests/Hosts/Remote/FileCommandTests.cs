using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Remote;

/// <summary>The everyday commands with <c>-f</c>: with all machines, and without the first.</summary>
[Trait("Category", "Long")]
public sealed class FileCommandTests
{
    [Fact]
    public async Task Commands_reach_all_machines_and_outlast_the_first_control_plane()
    {
        await using var cluster = await FileCluster.CreateAsync();
        await cluster.NothingIsWrongAsync();
        await StatusAndDoctorSeeEveryHostAsync(cluster);
        await LogsAndCertificatesAsync(cluster);
        await ImagesAsync(cluster);

        await cluster.Laptop.MustAsync(
            $"nft 'add table ip laptop; add chain ip laptop out {{ type filter hook output priority 0; }}; "
                + $"add rule ip laptop out ip daddr {RoutedNetwork.Router} tcp dport 6443 drop'"
        );
        Assert.Contains("--tunnel", await cluster.BallastAsync("kubeconfig"), StringComparison.Ordinal);
        using var tunnel = cluster.Laptop.Start("kubeconfig -f cluster.yaml --tunnel");
        using var dashboard = cluster.Laptop.Start("dashboard -f cluster.yaml");
        try
        {
            await WithoutTheFirstAsync(cluster, tunnel, dashboard);
        }
        finally
        {
            await Shell.RunAsync("kill", [$"{tunnel.Id}", $"{dashboard.Id}"]);
        }

        await ResetAsync(cluster);
        cluster.Pass();
    }

    private static async Task StatusAndDoctorSeeEveryHostAsync(FileCluster cluster)
    {
        await cluster.Worker.MustAsync("chmod 644 /etc/kubernetes/kubelet.conf");
        await cluster.Planes[2].MustAsync("chmod 644 /etc/kubernetes/pki/sa.key");

        var status = await cluster.JsonAsync("status");
        Assert.Equal(["cp1", "cp2", "cp3", "w1"], Values(status["certificates"]!, "host"));
        Assert.Equal(1, (int)status["budget"]!["mayFail"]!);
        Assert.Matches("seen on cp3: .*sa.key(.|\n)*seen on w1: .*kubelet.conf", await cluster.BallastAsync("status", code: 3));
        Assert.Matches("ssh: seen on w1: .*kubelet.conf", await cluster.BallastAsync("doctor", code: 3));

        await cluster.Worker.MustAsync("chmod 600 /etc/kubernetes/kubelet.conf");
        await cluster.Planes[2].MustAsync("chmod 600 /etc/kubernetes/pki/sa.key");
    }

    private static async Task LogsAndCertificatesAsync(FileCluster cluster)
    {
        Assert.Matches(@"^\[cp1\] .*\n\[cp2\] .*\n\[cp3\] .*\n$", await cluster.BallastAsync("logs etcd --tail 1"));
        Assert.Matches(@"^(.+\n){3}$", await cluster.BallastAsync("logs kubelet@w1 --tail 3"));
        Assert.Contains("w1: etcd has not logged", await cluster.BallastAsync("logs etcd@w1", code: 1), StringComparison.Ordinal);

        var certificates = await cluster.JsonAsync("certs check-expiration");
        Assert.Equal(["cp1", "cp2", "cp3", "w1"], Values(certificates, "host"));
        Assert.Equal(["false"], Values(certificates, "externallyManaged"));
        var before = await cluster.Planes[1].MustAsync("cat /etc/kubernetes/pki/apiserver.crt");
        Assert.Equal(
            "cp1: apiserver renewed\ncp2: apiserver renewed\ncp3: apiserver renewed\n",
            await cluster.BallastAsync("certs renew apiserver")
        );
        Assert.NotEqual(before, await cluster.Planes[1].MustAsync("cat /etc/kubernetes/pki/apiserver.crt"));
    }

    private static async Task ImagesAsync(FileCluster cluster)
    {
        await ContainerCluster.WriteBusyboxAsync(Path.Combine(cluster.Laptop.Folder, "app.tar"), ContainerCluster.Image);

        Assert.Contains("is loaded on cp1, cp2, cp3, w1.", await cluster.BallastAsync("image load app.tar"), StringComparison.Ordinal);
        Assert.Contains(ContainerCluster.Image, await cluster.Worker.MustAsync("ballast image list"), StringComparison.Ordinal);
        var removed = await cluster.BallastAsync($"image remove {ContainerCluster.Image}");
        Assert.Contains("is removed from cp1, cp2, cp3, w1.", removed, StringComparison.Ordinal);
    }

    private static async Task WithoutTheFirstAsync(FileCluster cluster, Process tunnel, Process dashboard)
    {
        var kubectl = $"kubectl --kubeconfig {await cluster.ReadUntilAsync(tunnel, "admin.conf")} --request-timeout 20s";
        var password = (await cluster.ReadUntilAsync(dashboard, "Password:")).Split(' ')[^1];
        await cluster.Laptop.MustAsync($"{kubectl} create configmap before");
        await cluster.Laptop.MustAsync($"curl --noproxy '*' -fsk -c cookies -d password={password} https://127.0.0.1:8443/login");
        await ShowsAsync(cluster, sections => sections["planes"]!.AsArray().Count == 3);

        await cluster.Planes[0].SwitchOffAsync();

        await TestCluster.EventuallyAsync(
            () => cluster.Laptop.MustAsync($"{kubectl} get configmap before")!,
            FileCluster.Timeout,
            "the tunnel works"
        );
        await ShowsAsync(cluster, sections => Values(sections["problems"]!, "label").Contains("cp1"));
        Assert.Matches("cp1 does not answer over SSH(.|\n)*etcd@cp1", await cluster.BallastAsync("status", code: 3));
        Assert.Contains("2 of 3 voting members are healthy", await cluster.BallastAsync("etcd health", code: 3), StringComparison.Ordinal);
        Assert.Matches("is loaded on cp2, cp3, w1.(.|\n)*cp1 was left out", await cluster.BallastAsync("image load app.tar", code: 1));
        Assert.Contains("needs every host", await cluster.BallastAsync("certs rotate-ca --yes", code: 1), StringComparison.Ordinal);
    }

    private static async Task ResetAsync(FileCluster cluster)
    {
        const string Remains =
            "find /etc/kubernetes/pki /var/lib/etcd/member -type f 2>/dev/null; pgrep -l 'etcd|ballast|kube|load-bal' || true";
        Assert.Contains("from cp2, cp3, w1.", await cluster.BallastAsync("reset", code: 2), StringComparison.Ordinal);

        Assert.Contains("left out: cp1 does not answer", await cluster.BallastAsync("reset --yes", code: 1), StringComparison.Ordinal);
        await cluster.Laptop.WipeAsync(cluster.Planes[0], acceptsKey: false);
        Assert.Contains("host key of cp1", await cluster.BallastAsync("reset --yes", code: 1), StringComparison.Ordinal);
        await cluster.Laptop.WipeAsync(cluster.Planes[0]);
        Assert.Contains("gone from all of its machines", await cluster.BallastAsync("reset --yes"), StringComparison.Ordinal);

        foreach (var machine in cluster.Planes.Append(cluster.Worker))
            Assert.Equal("", await machine.MustAsync($"set +e; {Remains}"));
    }

    private static Task ShowsAsync(FileCluster cluster, Func<JsonNode, bool> holds) =>
        TestCluster.EventuallyAsync(
            async () =>
                (await cluster.Laptop.RunAsync("curl --noproxy '*' -skN -m 3 -b cookies https://127.0.0.1:8443/stream")).Lines
                    is [var first, ..]
                && holds(JsonNode.Parse(first["data: ".Length..])!["sections"]!),
            FileCluster.Timeout,
            "the dashboard shows it"
        );

    private static string[] Values(JsonNode list, string field) =>
        [.. list.AsArray().Select(item => $"{item![field]}").Distinct().Order(StringComparer.Ordinal)];
}
