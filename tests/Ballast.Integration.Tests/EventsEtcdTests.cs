using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary><c>--etcd-servers-overrides</c> on a whole cluster.</summary>
public sealed class EventsEtcdTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_mistyped_value_is_refused_in_the_file()
    {
        var validated = await Shell.RunAsync(TestCluster.Program, ["config", "validate", FileWith("/event#https://127.0.0.1:1")]);

        Assert.Equal(2, validated.Code);
        Assert.Contains("\"/event\" must be /events or", validated.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_starts_without_it_and_status_says_so()
    {
        await using var cluster = await TestCluster.UpAsync("-f", FileWith("/events#https://127.0.0.1:1"));

        Assert.Contains("the etcd of Events", $"{(await cluster.StatusAsync())["problems"]}", StringComparison.Ordinal);

        (await cluster.BallastAsync("node", "kill", "control-plane-1")).MustSucceed();
        Assert.DoesNotContain("the etcd of Events", $"{(await cluster.StatusAsync())["problems"]}", StringComparison.Ordinal);
    }

    private string FileWith(string overrides)
    {
        var text = $$"""
            controlPlanes: 1
            workers: 0
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            apiServer: {extraArgs: [{name: etcd-servers-overrides, value: "{{overrides}}"}]}
            """;
        File.WriteAllText(_file, text);
        return _file;
    }
}
