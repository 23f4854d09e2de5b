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
