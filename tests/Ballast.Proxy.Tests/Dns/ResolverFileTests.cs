using System.Net;
using Ballast.Proxy.Dns;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.Dns;

public sealed class ResolverFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("127.0.0.53", "192.0.2.1", "192.0.2.1:53")]
    [InlineData("127.0.0.53", null, "127.0.0.53:53")]
    [InlineData("192.0.2.2", "192.0.2.1", "192.0.2.2:53")]
    public void The_stub_of_systemd_gives_way_to_the_servers_that_it_asks(string machine, string? systemd, string asked)
    {
        var options = new DnsOptions(
            IPAddress.Parse("10.96.0.10"),
            new(IPAddress.Loopback, 0),
            "cluster.local",
            Path.Combine(_folder, "etc")
        )
        {
            SystemdFile = Path.Combine(_folder, "run"),
        };
        File.WriteAllText(options.ResolverFile, $"nameserver {machine}\n");
        if (systemd is not null)
            File.WriteAllText(options.SystemdFile, $"nameserver {systemd}\n");

        var resolvers = new ResolverFile(options, new(NullLoggerFactory.Instance, TimeProvider.System)).Resolvers();

        Assert.Equal(asked, Assert.Single(resolvers).ToString());
    }
}
