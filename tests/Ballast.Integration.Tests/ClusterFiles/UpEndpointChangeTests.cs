using Ballast.Integration.Tests.Clusters;
using Ballast.Laboratory.Clusters;

namespace Ballast.Integration.Tests.ClusterFiles;

/// <summary>The endpoint changes with the file, on <c>up -f</c>.</summary>
[Trait("Category", "Long")]
public sealed class UpEndpointChangeTests : IDisposable
{
    private const string One = """
        backups: {enabled: false}
        hosts:
        - {address: 192.0.2.11, name: cp1, role: control-plane, zone: a}
        - {address: 192.0.2.22, name: w2, zone: b}
        - {address: 192.0.2.23, name: w3, zone: c}

        """;

    private const string Three =
        One
        + """
            - {address: 192.0.2.12, name: cp2, role: control-plane, zone: b}
            - {address: 192.0.2.13, name: cp3, role: control-plane, zone: c}

            """;

    private readonly string _file = Path.Combine(Directory.CreateTempSubdirectory("ballast-endpoint-").FullName, "cluster.yaml");

    public void Dispose() => Directory.Delete(Path.GetDirectoryName(_file)!, recursive: true);

    [Theory]
    [InlineData("", "")]
    [InlineData("routedZones: true\n", "bgp: {asn: 64512, peers: [{address: 192.0.2.1, asn: 64512}]}\n")]
    public async Task One_control_plane_grows_to_three_behind_a_virtual_address_which_then_moves(string network, string bgp)
    {
        await File.WriteAllTextAsync(_file, network + One, TestContext.Current.CancellationToken);
        await using var cluster = await TestCluster.UpAsync("-f", _file, "--network", "namespaces");
        var directory = new ClusterDirectory(cluster.DataDirectory, cluster.Name);
        var (first, token) = (directory.Load().Endpoint, (await cluster.KubectlAsync("create", "token", "default")).Trim());
        await using var load = SteadyLoad.Start(cluster.Kubeconfig);

        await File.WriteAllTextAsync(_file, $"{network}{Three}{bgp}virtualAddress: 192.0.2.10", TestContext.Current.CancellationToken);
        var added = TestCluster.EventuallyAsync(
            () => Task.FromResult(directory.Load().Configuration.AdditionalEndpoints.Count > 0),
            TimeSpan.FromSeconds(60),
            "the new endpoint is stored"
        );
        Assert.True(await cluster.BallastKilledWhenAsync(added, "up", "-f", _file));
        await UpAsync(cluster);
        var second = directory.Load().Endpoint;
        await load.StopAsync();

        Assert.Empty(load.FailedWrites);
        Assert.NotEmpty(load.Acknowledged);
        Assert.Equal((true, true), (await AnswersAsync(cluster, first, token), await AnswersAsync(cluster, second, token)));
        Assert.Contains($"server: {second}", await cluster.KubectlAsync("config", "view"), StringComparison.Ordinal);
        Assert.NotEqual(first, second);

        await UpAsync(cluster, "--prune");
        Assert.Equal((false, true), (await AnswersAsync(cluster, first, token), await AnswersAsync(cluster, second, token)));

        await File.WriteAllTextAsync(_file, $"{network}{Three}{bgp}virtualAddress: 192.0.2.9", TestContext.Current.CancellationToken);
        await UpAsync(cluster);
        await UpAsync(cluster, "--prune");
        var third = directory.Load().Endpoint;
        Assert.Equal((false, true), (await AnswersAsync(cluster, second, token), await AnswersAsync(cluster, third, token)));
        Assert.Contains("Nothing to change.", (await UpAsync(cluster)).Lines);
        (await cluster.BallastAsync("status")).MustSucceed();
    }

    private static async Task<bool> AnswersAsync(TestCluster cluster, string server, string token) =>
        (await cluster.TryKubectlAsync("--server", server, "--token", token, "--request-timeout=5s", "get", "--raw", "/api")).Code == 0;

    private async Task<ShellResult> UpAsync(TestCluster cluster, params string[] more) =>
        (await cluster.BallastAsync(TimeSpan.FromMinutes(6), ["up", "-f", _file, .. more])).MustSucceed();
}
