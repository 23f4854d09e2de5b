using System.Net;
using System.Security.Cryptography;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Server;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Ballast.Etcd;
using Ballast.TestClusters.Injection;
using KubeApiServer = Ballast.ApiServer.Server.ApiServer;

namespace Ballast.TestClusters.Hosting;

/// <summary>The store, and the API server of the moment in front of it.</summary>
internal sealed class ApiServerHost(ClusterEnvironment environment) : IAsyncDisposable
{
    private const int PortAttempts = 5;

    private readonly SemaphoreSlim _turn = new(1); // one restart, or the disposal, at a time
    private readonly EmbeddedStore _memory = new(environment.Clock);
    private EtcdProcess? _etcd;
    private ApiServerOptions? _options;
    private KubeApiServer? _server;
    private Component? _monitor;
    private bool _isDisposed;

    public FaultInjector Injector { get; } = new();

    public PemPair AdminCertificate { get; } = environment.Authority.Client("kubernetes-admin", "system:masters");

    public string ServiceAccountKey { get; } = NewKey();

    public Uri Address => new($"https://127.0.0.1:{_options!.SecurePort}");

    public AdminClient Admin { get; private set; } = null!;

    public async Task StartAsync(IReadOnlyList<string> disabledPlugins, CancellationToken cancel)
    {
        if (environment.Options.EtcdPath is { } program)
        {
            _etcd = new(program, environment);
            await _etcd.WaitUntilReadyAsync(cancel);
        }
        var options = WriteFiles() with { DisableAdmissionPlugins = disabledPlugins };
        for (var attempt = 1; _server is null; attempt++)
        {
            _options = options with { SecurePort = ClusterEnvironment.FreePort() };
            if (await TryListenAsync(cancel) is { } taken && attempt == PortAttempts)
                throw new TestClusterException(taken);
        }
        Admin = new(Address, environment.Authority.Own.Certificate, AdminCertificate, environment.Options.Timeout);
        await WaitUntilReadyAsync(cancel);
    }

    public async Task RestartAsync(TimeSpan downtime, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(TestCluster));
            await CrashAsync();
            await Task.Delay(downtime, cancel);
            await environment.WaitAsync("the API server", () => TryListenAsync(cancel), cancel);
            await WaitUntilReadyAsync(cancel);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns when the server decides by all that was written before. A server that is down will, once it is ready.</summary>
    public async Task CatchUpAsync()
    {
        if (_server is { } server && !await server.TryCatchUpAsync() && server == _server)
            throw new TestClusterException("the API server has not caught up with its store");
    }

    /// <summary>A revision that no client has seen yet.</summary>
    public async Task<long> NewRevisionAsync(CancellationToken cancel)
    {
        using var store = Connect();
        var written = await store.KeyValues.CreateAsync($"{AdminClient.UserAgent}/{Guid.NewGuid()}", default, 0, cancel);
        await CatchUpAsync();
        return written.Revision;
    }

    public async ValueTask DisposeAsync()
    {
        await _turn.WaitAsync();
        _isDisposed = true;
        _turn.Release();
        Admin?.Dispose();
        await CrashAsync();
        _memory.Dispose();
        if (_etcd is not null)
            await _etcd.DisposeAsync();
    }

    /// <summary>Null if it listens now; else why not. Another process may take a port between our look and our start.</summary>
    private async Task<string?> TryListenAsync(CancellationToken cancel)
    {
        var server = _server = new(_options!, environment.Context, new Embedding(Connect(), InterceptAsync));
        try
        {
            await server.StartAsync(cancel);
        }
        catch (UsageException taken)
        {
            await CrashAsync();
            return taken.Message;
        }
        _monitor = environment.Start("kube-apiserver", server.Failed.WaitAsync);
        return null;
    }

    private async Task WaitUntilReadyAsync(CancellationToken cancel)
    {
        await environment.WaitAsync("the API server", () => Admin.NotReadyBecauseAsync(cancel), cancel);
        await CatchUpAsync();
    }

    private async Task CrashAsync()
    {
        (var server, var monitor, _server, _monitor) = (_server, _monitor, null, null);
        await (monitor?.DisposeAsync() ?? default);
        await (server?.DisposeAsync() ?? default);
    }

    private EtcdClient Connect() => _etcd is null ? _memory.CreateClient() : new(new([new(_etcd.Address)]), TimeProvider.System);

    private async Task InterceptAsync(ApiRequest request, Func<ApiRequest, Task> serve)
    {
        OwnContext.UseInvariantCulture();
        if (NotServedBecause(request.Info) is { } reason)
            throw StatusException.NotImplemented(reason);
        await Injector.InterceptAsync(request, serve);
    }

    /// <summary>These would connect to addresses that are not the cluster's, or show what other clusters do.</summary>
    private static string? NotServedBecause(RequestInfo info) =>
        info switch
        {
            { Group: "", Subresource: "log" or "exec" or "attach" or "portforward" or "proxy" } =>
                $"nothing runs on the nodes of a test cluster, so there is no {info.Resource}/{info.Subresource}",
            { Group: "metrics.k8s.io" } => "nothing runs on the nodes of a test cluster, so they have no usage",
            { Group: "", Resource: "componentstatuses" } => "the components of a test cluster have no ports to ask",
            { Path: "/metrics" or "/metrics/slis" } => "metrics are counted for the whole process, so a test cluster serves none",
            _ => null,
        };

    private ApiServerOptions WriteFiles()
    {
        var (ca, _) = environment.Authority.Own.Save(environment.PathOf("ca"));
        var (certificate, key) = environment
            .Authority.Server("kube-apiserver", "localhost", "kubernetes.default.svc")
            .Save(environment.PathOf("apiserver"));
        PrivateFile.Create(environment.PathOf("sa.key"), ServiceAccountKey);
        return new()
        {
            EtcdServers = [],
            AdvertiseAddress = IPAddress.Loopback,
            BindAddress = IPAddress.Loopback,
            ClientCaFile = ca,
            TlsCertFile = certificate,
            TlsPrivateKeyFile = key,
            ServiceAccountIssuers = ["https://kubernetes.default.svc.cluster.local"],
            ServiceAccountSigningKeyFile = environment.PathOf("sa.key"),
            AuthorizationModes = ["Node", "RBAC"],
            EnableAdmissionPlugins = ["NodeRestriction"],
            AllowPrivileged = true,
            KubernetesVersion = environment.Options.Version,
            FeatureGates = environment.Options.FeatureGates,
            RuntimeConfig = environment.Options.RuntimeConfig,
        };
    }

    private static string NewKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportPkcs8PrivateKeyPem();
    }
}
