using System.Net;
using System.Net.Sockets;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

[Trait("Category", "Long")]
public sealed class FrontRestartTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_endpoint_refuses_no_connection_while_both_load_balancers_are_replaced()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "0", "--network", "namespaces");
        var status = await cluster.StatusAsync();
        Assert.StartsWith("load-balancer-", (string?)status["virtualAddress"]!["holder"], StringComparison.Ordinal);
        var endpoint = IPEndPoint.Parse(new Uri((string)status["endpoint"]!).Authority);
        var next = Path.Combine(cluster.DataDirectory, "next");
        (await Shell.RunAsync("cp", ["-a", Path.GetDirectoryName(TestCluster.Program)! + "/.", next])).MustSucceed();

        string[] command = ["upgrade", "apply", "--yes", "--name", cluster.Name, "--data-dir", cluster.DataDirectory];
        var upgrade = Shell.RunAsync($"{next}/ballast", command, limit: TimeSpan.FromMinutes(4));
        List<Task<SocketError>> attempts = [];
        while (!upgrade.IsCompleted)
        {
            attempts.Add(ConnectAsync(endpoint));
            await Task.Delay(50, Cancel);
        }

        Assert.Contains("load-balancer-1, load-balancer-2", (await upgrade).MustSucceed().Output, StringComparison.Ordinal);
        Assert.DoesNotContain(SocketError.ConnectionRefused, await Task.WhenAll(attempts));
    }

    private static async Task<SocketError> ConnectAsync(IPEndPoint endpoint)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(endpoint, Cancel).AsTask().WaitAsync(TimeSpan.FromSeconds(10), Cancel);
            return SocketError.Success;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode;
        }
    }
}
