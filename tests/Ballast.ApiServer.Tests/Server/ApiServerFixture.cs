using Ballast.ApiServer.Tests.Server;
using Ballast.ComponentBase;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

[assembly: AssemblyFixture(typeof(ApiServerFixture))]
[assembly: AssemblyFixture(typeof(ApiServer136Fixture))]

namespace Ballast.ApiServer.Tests.Server;

/// <summary>One server and one etcd for all tests that need no more; each test works in a namespace of its own.</summary>
public class ApiServerFixture : IAsyncLifetime
{
    private EtcdCluster? _etcd;
    private TestApiServer? _server;

    public TestApiServer Server => _server ?? throw new InvalidOperationException("the server has not been started");

    public EtcdCluster Etcd => _etcd ?? throw new InvalidOperationException("etcd has not been started");

    protected virtual KubernetesVersion Version => KubernetesVersion.Latest;

    public async ValueTask InitializeAsync()
    {
        _etcd = await EtcdCluster.StartAsync();
        _server = await TestApiServer.StartAsync(_etcd, options => options with { KubernetesVersion = Version });
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        if (_etcd is not null)
            await _etcd.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

/// <summary>The same at 1.36, for comparisons with upstream's 1.36 and with the gates that are off there.</summary>
public sealed class ApiServer136Fixture : ApiServerFixture
{
    protected override KubernetesVersion Version => KubernetesVersion.Find(36)!;
}
