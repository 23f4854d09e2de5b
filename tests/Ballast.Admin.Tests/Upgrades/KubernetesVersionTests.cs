using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase;

namespace Ballast.Admin.Tests.Upgrades;

public sealed class KubernetesVersionTests
{
    private const string Server = "kube-apiserver";
    private const string Scheduler = "kube-scheduler";

    private static readonly KubernetesVersion Old = KubernetesVersion.Find(36)!;
    private static readonly KubernetesVersion New = KubernetesVersion.Find(37)!;

    [Theory]
    [InlineData("kubernetesVersion: v1.36.2", 36)] // what earlier builds stored
    [InlineData("", 36)]
    [InlineData("kubernetesVersion: v1.34.3", 36)]
    [InlineData("kubernetesVersion: v1.37.0", 37)]
    [InlineData("kubernetesVersion: v1.38.1", 37)]
    public void A_host_gets_the_stored_version_and_a_flag_only_if_earlier_builds_cannot_be_it(string line, int minor)
    {
        var stored = ClusterConfiguration.Parse($"apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n{line}", "stored");
        var host = new Host("cp", IPAddress.Loopback, new HostPaths("/nonexistent"));

        var pods = new HostFiles(stored, host, TimeProvider.System).Pods.ControlPlane(["https://127.0.0.1:2379"]);

        Assert.All(pods, pod => Assert.Equal(minor, ManifestVersion.MinorOf(ManifestDifference.Parse(pod.Render()))));
        Assert.All(pods, pod => Assert.Equal(minor > 36, pod.Render().Contains("emulated-version", StringComparison.Ordinal)));
        Assert.Equal(minor, ClusterConfiguration.Parse(stored.Render(), "stored").ServedVersion.Minor);
    }

    [Fact]
    public void A_file_without_a_version_names_none_to_its_hosts() =>
        Assert.Null(ClusterConfiguration.Parse(new ClusterConfiguration().Render(), "sent").KubernetesVersion);

    [Fact]
    public void An_upgrade_changes_the_version_only_if_it_is_told()
    {
        var current = new ClusterConfiguration { KubernetesVersion = Old };
        Assert.Same(Old, ConfigurationChange.None.On(current).ServedVersion);
        Assert.Same(New, new ConfigurationChange(new(), []).On(current with { KubernetesVersion = New }).ServedVersion);
        Assert.Same(New, new ConfigurationChange(new() { KubernetesVersion = New }, []).On(current).ServedVersion);
        Assert.Same(
            Old,
            (new ConfigurationChange(new() { KubernetesVersion = New }, []) { KubernetesVersion = Old }).On(current).ServedVersion
        );
    }

    /// <summary>Each of <paramref name="now"/> is the API server and the scheduler of host a, then of host b.</summary>
    [Theory]
    [InlineData("36 36 36 36", 37, "37 36")]
    [InlineData("37 36 36 36", 37, "37 36")]
    [InlineData("37 36 37 36", 37, "37 37")]
    [InlineData("37 37 37 37", 36, "37 36")]
    [InlineData("37 36 37 37", 36, "37 36")]
    [InlineData("37 36 37 36", 36, "36 36")]
    [InlineData("36 36 37 37", 36, "36 36")]
    public void API_servers_go_forward_first_and_back_last(string now, int wanted, string allowedOnA)
    {
        var skew = new VersionSkew(
            [
                .. now.Split(' ')
                    .Select(
                        (minor, i) => new ComponentVersion(i < 2 ? "a" : "b", i % 2 == 0 ? Server : Scheduler, minor == "36" ? 36 : 37)
                    ),
            ],
            []
        );
        var target = KubernetesVersion.Find(wanted)!;
        Assert.Equal(allowedOnA, $"{skew.Allowed("a", Server, target).Minor} {skew.Allowed("a", Scheduler, target).Minor}");
    }

    [Theory]
    [InlineData(37, 36, 34, null)]
    [InlineData(37, 36, 33, "kubelet@w is 1.33")]
    [InlineData(37, 35, 35, "kube-apiserver@a is 1.35")]
    [InlineData(36, 37, 37, "kubelet@w is 1.37")]
    public void A_version_that_would_break_the_skew_is_refused(int wanted, int server, int kubelet, string? named)
    {
        var skew = new VersionSkew([new("a", Server, server)], [new("w", "kubelet", kubelet)]);
        Assert.Equal(named, Record.Exception(() => skew.Check(KubernetesVersion.Find(wanted)!))?.Message.Split(": ")[1]);
    }

    [Theory]
    [InlineData("registry.example.com:5000/kube-proxy:v1.33.4", "kube-proxy@w is 1.33")]
    [InlineData("registry.example.com/kube-proxy:v1.34.0", null)]
    [InlineData("ballast/kube-proxy:v1.0.0", null)]
    public void Upstreams_kube_proxy_may_be_three_versions_behind(string image, string? named)
    {
        var proxy = new k8s.Models.V1Pod
        {
            Spec = new() { NodeName = "w", Containers = [new() { Image = image }] },
        };

        var skew = new VersionSkew([], VersionSkew.ForeignOf([], [proxy]));

        Assert.Equal(named, Record.Exception(() => skew.Check(New))?.Message.Split(": ")[1]);
    }
}
