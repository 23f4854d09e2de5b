using System.Net.Sockets;
using Ballast.Admin.Clusters;

namespace Ballast.Admin.Tests.Clusters;

public sealed class ClusterUpTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_port_in_use_is_refused_before_anything_is_started(bool exists)
    {
        using var folder = new TemporaryFolder();
        var directory = new ClusterDirectory(folder.Path, "taken");
        var options = new ClusterOptions { Name = directory.Name, Network = HostNetworkKind.Loopback };
        var claims = SubnetClaims.OfThisMachine();
        Directory.CreateDirectory(directory.Path);
        try
        {
            var spec = ClusterSpec.Create(options, claims.Claim(directory.Path));
            if (exists)
                directory.Save(spec);
            var host = spec.ControlPlaneHosts.Last();
            using var other = new TcpListener(host.IPAddress, 2381);
            other.Start();
            var up = new ClusterUp(directory, "/bin/false", new OnlyChecks(), TimeProvider.System);

            var refusal = await Assert.ThrowsAsync<ClusterException>(() =>
                up.RunAsync(options, new HashSet<string>(), TimeSpan.Zero, TestContext.Current.CancellationToken)
            );

            Assert.StartsWith($"{host.Name} cannot start: {host.Address}:2381 is in use", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(exists, directory.Exists);
        }
        finally
        {
            claims.Release(directory.Path);
        }
    }

    [Fact]
    public async Task A_host_with_a_volume_is_not_removed()
    {
        using var folder = new TemporaryFolder();
        var directory = new ClusterDirectory(folder.Path, "stateful");
        var options = new ClusterOptions { Name = directory.Name, Network = HostNetworkKind.Loopback };
        var claims = SubnetClaims.OfThisMachine();
        Directory.CreateDirectory(directory.Path);
        try
        {
            var spec = ClusterSpec.Create(options, claims.Claim(directory.Path));
            directory.Save(spec);
            Directory.CreateDirectory($"{directory.Paths(spec.Hosts.Single(h => h.Name == "worker-2")).KubeletData}/local-path/pvc-1");
            var up = new ClusterUp(directory, "/bin/false", new OnlyChecks(), TimeProvider.System);

            var refusal = await Assert.ThrowsAsync<ClusterException>(() =>
                up.RunAsync(
                    options with
                    {
                        Workers = 1,
                    },
                    new HashSet<string> { "--workers" },
                    TimeSpan.Zero,
                    TestContext.Current.CancellationToken
                )
            );

            Assert.Equal("worker-2 cannot be removed: it has the only copy of the volume pvc-1", refusal.Message);
            Assert.Equal(2, directory.Load().Workers);
        }
        finally
        {
            claims.Release(directory.Path);
        }
    }

    private sealed class OnlyChecks : ISteps
    {
        public Task RunAsync(string title, Func<CancellationToken, Task<string>> work, CancellationToken cancel)
        {
            Assert.Equal("Check this machine", title);
            return work(cancel);
        }

        public void Tell(string line) { }

        public void Warn(string sentence) { }
    }
}
