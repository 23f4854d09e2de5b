using System.Security.Cryptography;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Audit;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authentication.ServiceAccounts;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Authorization.Reviews;
using Ballast.ApiServer.Bootstrap;
using Ballast.ApiServer.CustomResources;
using Ballast.ApiServer.CustomResources.Conversion;
using Ballast.ApiServer.Discovery;
using Ballast.ApiServer.FlowControl;
using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Groups.Autoscaling;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Handlers.Connect;
using Ballast.ApiServer.Handlers.ResourceMetrics;
using Ballast.ApiServer.OpenApi;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Revocations;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.ApiServer.Storage.Encryption;
using Ballast.ApiServer.Storage.Overrides;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Metrics;
using Ballast.ComponentBase.Profiling;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Serving;
using Ballast.ComponentBase.Supervision;
using Ballast.Etcd;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>
/// One API server: assembles its parts from the options, runs them, and stops them in order. Several run against one etcd; they know of
/// each other only through it.
/// </summary>
public sealed class ApiServer : IAsyncDisposable
{
    // Each request has its own deadline. Shutdown does not wait for one that overruns it.
    private static readonly TimeSpan DrainGrace = TimeSpan.FromSeconds(5);

    private readonly ApiServerOptions _options;
    private readonly ComponentContext _context;
    private readonly ILogger _log;
    private readonly EtcdClient _etcd;
    private readonly EncryptionAtRest _encryption;
    private readonly CachedStorage _storage;
    private readonly SplitStorage _stores;
    private readonly ResourceCatalog _catalog;
    private readonly AdmissionChain _admission;
    private readonly Auditor _auditor;
    private readonly RequestTracing? _tracing;
    private readonly PriorityAndFairness? _flowControl;
    private readonly ServerAuthentication _authentication;
    private readonly ServerAuthorization _authorization;
    private readonly CertificateLedger? _certificates;
    private readonly Connections _connections;
    private readonly ComponentHealth _componentStatuses;
    private readonly BootstrapHooks _bootstrap;
    private readonly KubernetesService _kubernetesService;
    private readonly ServiceAllocationRepair _serviceAllocations;
    private readonly CustomResourceController _customResources;
    private readonly ServerExtensions _extensions;
    private readonly ServerLifecycle _lifecycle = new();
    private readonly HandshakeLimiter _handshakes = new(HandshakeLimiter.DefaultPermitLimit, TimeProvider.System);
    private readonly ClientConnections _clients;
    private readonly Isolation _isolation;
    private readonly ConnectionRebalancer _rebalancer;
    private readonly OutdatedKeyCheck _keys;
    private readonly WebApplication _web;
    private readonly Supervisor _background;
    private readonly PostStartChecks _postStart;
    private Task _registration = Task.CompletedTask;

    /// <exception cref="UsageException">An option that cannot be carried out.</exception>
    public ApiServer(ApiServerOptions options, ComponentContext context, Embedding? embedding = null)
    {
        _options = options;
        _context = context;
        _log = context.Logs.CreateLogger<ApiServer>();
        _background = new(_log);
        _postStart = new(context.Time);
        _clients = new(_lifecycle, context.Time);
        _tracing = options.TracingConfigFile.Length == 0 ? null : new(options.TracingConfigFile, options.AdvertiseAddress, context);
        _encryption = new(options.Storage.EncryptionConfig, options.Storage.ReloadEncryptionConfig, context);
        var overrides = EtcdClients.OfOverrides(options, context.Time);
        _etcd = embedding?.Store ?? EtcdClients.OfMain(options, context.Time);
        _storage = StorageOn(_etcd);
        _stores = new(_storage, _etcd.KeyValues, overrides, StorageOn);
        _isolation = new(EtcdUnavailableFor, _clients.SendAllAway, context.Time, context.Logs.CreateLogger<Isolation>());

        // The order is that of their needs. Stores use admission and admission reads stores, so a store is only made when it is served.
        _catalog = new ResourceCatalog(MakeStore) { Version = options.KubernetesVersion };
        var security = options.ToAuthentication();
        _authentication = new ServerAuthentication(security, _catalog, context.Time, context.Logs);
        _authorization = new ServerAuthorization(options.AuthorizationModes, _catalog, context.Time, context.Logs, options.Authorization);
        IssuanceRecorder? issuance = null;
        if (embedding is null && _authentication.Certificates is { } clients)
            (_certificates, issuance) = Record(clients);
        var plugins = new AdmissionConfiguration(options.AdmissionControlConfigFile, context);
        _extensions = new ServerExtensions(options, security.RequestHeader, plugins, _catalog, _authorization.Authorizer, context);
        _admission = MakeAdmission(plugins);
        _componentStatuses = new ComponentHealth(options.BindAddress, _storage.ProbeAsync);
        _connections = new Connections(_catalog, KubeletConnectionOf(options, context), options.AdvertiseAddress);

        // What it serves.
        var nodePorts = NodePortsOf(options);
        var optional = OptionalApis.Select(options.RuntimeConfig, options.KubernetesVersion, context.Time, _log);
        var gates = KnownFeatures.Parse(options.FeatureGates, optional, options.KubernetesVersion, _log);
        var builtIn = MakeBuiltInResources(new(options.EventTtl, nodePorts) { Gates = gates, Issuance = issuance }, optional);
        _catalog.Serve(builtIn);
        _customResources = new(
            builtIn,
            _catalog,
            _storage,
            MakeStore,
            _extensions.Backends,
            context.Time,
            LogOf<CustomResourceController>()
        );

        // What it keeps up by itself.
        _bootstrap = MakeBootstrap(optional);
        var serverLeases = _storage.Open("masterleases", new GroupResource("", "masterleases"));
        _rebalancer = new(_clients.Movable, serverLeases, context.Time, LogOf<ConnectionRebalancer>())
        {
            IsEnabled = options.ConnectionRebalancing,
        };
        _keys = new(security.ServiceAccounts.Ids, $"{options.AdvertiseAddress}", serverLeases);
        _kubernetesService = MakeKubernetesService(serverLeases);
        _serviceAllocations = new(_catalog, _storage.Raw, nodePorts, context.Time, LogOf<ServiceAllocationRepair>());

        // How a request gets in.
        _auditor = new(options.Audit, context);
        _flowControl = options.EnablePriorityAndFairness ? new(FlowControlLimitsOf(options), _catalog, context) : null;
        var chain = MakeHandlerChain(security, gates, embedding?.Interceptor ?? options.Interceptor);
        _web = MakeWebServer(chain, isEmbedded: embedding is not null);
    }

    /// <summary>Completes when a part has failed permanently. The server would still look healthy, so it must be restarted.</summary>
    public Task Failed => _background.Failed;

    /// <summary>True once roles, webhooks and resources are as every earlier write has left them. False if etcd does not answer.</summary>
    public Task<bool> TryCatchUpAsync() => _storage.TryCatchUpAsync();

    /// <summary>Starts serving. Prerequisites gate readiness and are not awaited here.</summary>
    public async Task StartAsync(CancellationToken cancel)
    {
        await SecureServing.StartAsync(_web, _options.BindAddress, _options.SecurePort, cancel);
        _log.LogInformation("Serving securely on {Address}:{Port}", _options.BindAddress, _options.SecurePort);
        var storageVersions = new StorageVersionPublisher(
            _options,
            _catalog,
            _context.Time,
            _context.Logs.CreateLogger<StorageVersionPublisher>()
        );
        var role = new ControlPlaneRole(ControlPlaneRole.OwnNode, _catalog, _context.Time, _context.Logs.CreateLogger<ControlPlaneRole>());
        foreach (var storage in _stores.All)
            _ = _background.Start("storage", storage.Failed.WaitAsync);
        _ = _background.Start("audit", _auditor.RunAsync);
        _ = _background.Start("priority and fairness", stop => _flowControl?.RunAsync(stop) ?? Task.CompletedTask);
        _ = _background.Start("authentication", _authentication.RunAsync);
        _ = _background.Start("client certificates", stop => _certificates?.RunAsync(stop) ?? Task.CompletedTask);
        _ = StartChecked(PostStartChecks.Authorization, _authorization.RunAsync);
        _ = _background.Start("encryption", _encryption.RunAsync);
        var bootstrapped = _background.Start("bootstrap", stop => _bootstrap.RunAsync(_catalog, stop));
        _ = _background.Start("storage versions", storageVersions.RunAsync);
        _ = _background.Start("control-plane role", role.RunAsync);
        _ = _background.Start("rebalancing", _rebalancer.RunAsync);
        _ = StartChecked(PostStartChecks.CustomResources, _customResources.RunAsync);
        _ = StartChecked(PostStartChecks.Extensions, _extensions.RunAsync);
        _ = StartChecked(PostStartChecks.ServiceAllocations, stop =>
            _options.ServiceAllocationRepair ? _serviceAllocations.RunAsync(stop) : Task.CompletedTask
        );
        // This one stops first, when the shutdown begins.
        _registration = StartChecked(PostStartChecks.KubernetesService, _ => Supervisor.RunAsync([RegisterAsync], _lifecycle.ShuttingDown));

        Task StartChecked(string part, Func<CancellationToken, Task> run) =>
            _background.Start(part, stop => _postStart.Track(part, run(stop)));

        async Task RegisterAsync(CancellationToken stop)
        {
            await bootstrapped.WaitAsync(stop); // the Service needs its namespace and its range
            await _kubernetesService.RunAsync(stop);
        }
    }

    /// <summary>
    /// Shuts down without client-visible errors. The server turns unready and leaves the <c>kubernetes</c> Service, then keeps
    /// serving until load balancers notice. After that it refuses new connections, closes watches, and lets in-flight requests
    /// finish within their deadlines.
    /// </summary>
    public async Task StopAsync()
    {
        _log.LogInformation("Shutting down: not ready any more, serving for {Delay} s", _options.ShutdownDelayDuration.TotalSeconds);
        _lifecycle.BeginShutdown();
        var delay = Task.Delay(_options.ShutdownDelayDuration, _context.Time);
        await _registration;
        using (var leave = new CancellationTokenSource(TimeSpan.FromSeconds(5), _context.Time))
            await _kubernetesService.LeaveAsync(leave.Token);
        await delay;

        using var timeout = new CancellationTokenSource(_options.RequestTimeout + DrainGrace, _context.Time);
        var stopped = _web.StopAsync(timeout.Token);
        _lifecycle.Drain();
        await stopped;
        _lifecycle.Abandon();
        await _background.StopAsync();
        _log.LogInformation("Stopped");
    }

    public async ValueTask DisposeAsync()
    {
        _lifecycle.BeginShutdown();
        var stopped = _background.DisposeAsync();
        _lifecycle.Drain();
        _lifecycle.Abandon();
        await stopped;
        await _web.DisposeAsync();
        _handshakes.Dispose();
        await _auditor.DisposeAsync();
        _tracing?.Dispose();
        _connections.Dispose();
        _componentStatuses.Dispose();
        await _stores.DisposeAsync();
        await _storage.DisposeAsync();
        _etcd.Dispose();
        _encryption.Dispose();
        _lifecycle.Dispose();
    }

    private ILogger<T> LogOf<T>() => _context.Logs.CreateLogger<T>();

    private ResourceStore MakeStore(ResourceDefinition definition)
    {
        var objects = ConvertingStore.Wrap(_stores.Open(definition.StoragePrefix, definition.GroupResource), definition);
        return new ResourceStore(definition, objects, _catalog, _admission, _context.Time, LogOf<ResourceStore>());
    }

    private AdmissionChain MakeAdmission(AdmissionConfiguration configuration) =>
        new(
            AdmissionPlugins.Create(
                _options.EnableAdmissionPlugins,
                _options.DisableAdmissionPlugins,
                _catalog,
                _authorization,
                _context.Time,
                configuration,
                _extensions.Admission.Plugins,
                _options.AllowPrivileged
            )
        );

    private static PortRange NodePortsOf(ApiServerOptions options)
    {
        if (PortRange.TryParse(options.ServiceNodePortRange, out var range))
            return range;
        throw new UsageException(
            $"--service-node-port-range: \"{options.ServiceNodePortRange}\" is not a range like {BuiltInOptions.Default.NodePorts}"
        );
    }

    private List<ResourceDefinition> MakeBuiltInResources(BuiltInOptions settings, IReadOnlyList<ResourceDefinition> optional)
    {
        var handlers = _authentication
            .Handlers.Concat(AuthorizationHandlers.Create(_authorization))
            .Concat(_connections.Handlers)
            .Append(new("componentstatuses", _componentStatuses))
            .ToDictionary();
        settings = settings with { IsOnLoopback = System.Net.IPAddress.IsLoopback(_options.AdvertiseAddress) };
        var stable = BuiltInResources.All(_catalog, handlers, settings, _storage.Raw, _context.Time);
        return
        [
            .. stable.Select(resource => KnownFeatures.Gate(resource, settings.Gates)),
            .. optional,
            .. MetricsApi.Definitions(_catalog, _connections.Kubelets, _context),
        ];
    }

    private BootstrapHooks MakeBootstrap(IReadOnlyList<ResourceDefinition> optional) =>
        new(
            [
                .. DefaultHooks.All(_options.ServiceClusterIpRanges, _context.Time.GetUtcNow()),
                .. OptionalApiObjects.For(optional, _options.KubernetesVersion),
            ],
            _context.Time,
            LogOf<BootstrapHooks>()
        );

    private KubernetesService MakeKubernetesService(IObjectStore serverLeases) =>
        new(
            _options,
            _catalog,
            serverLeases,
            _storage.Lease("masterleases", _options.AdvertiseAddress.ToString(), KubernetesService.LeaseTtl),
            () => (_storage.NotReadyBecause ?? _stores.OfLeases?.NotReadyBecause) is null ? _keys.AddTo(_rebalancer.Annotations()) : [],
            _keys,
            _context.Time,
            LogOf<KubernetesService>()
        );

    private HandlerChain MakeHandlerChain(AuthenticationOptions security, FeatureGates gates, RequestInterceptor? interceptor)
    {
        var resources = new ResourceHandlers(_catalog, _admission, _options.MinRequestTimeout, _context.Time, gates);
        var router = new RequestRouter(MakePathRoutes(security), resources)
        {
            Incomplete = () => _customResources.NotReadyBecause ?? _extensions.Aggregator.NotReadyBecause,
            Extensions = _extensions.Aggregator.Route,
            Interceptor = interceptor,
        };
        return new HandlerChain(MakeAccessControl(gates), MakeRequestLimits(), router, _lifecycle, _context.Time, LogOf<HandlerChain>())
        {
            GoAway = new GoAwayChance(_options.GoAwayChance, Random.Shared),
            Staleness = new StalenessGuard(resources, _isolation, _storage.Freshness),
            Auditor = _auditor,
            Tracing = _tracing,
        };
    }

    private AccessControl MakeAccessControl(FeatureGates gates)
    {
        var impersonation = new Impersonation(_authorization.Authorizer)
        {
            AllowsConstrained = gates.IsEnabled(KnownFeatures.ConstrainedImpersonation),
        };
        return new AccessControl(_authentication.Authenticator, impersonation, _authorization.Authorizer)
        {
            LimitsUnauthenticated = gates.IsEnabled(KnownFeatures.Http2Mitigation),
            Certificates = _certificates,
        };
    }

    private RequestLimits MakeRequestLimits()
    {
        // Priority and fairness takes the place of the plain limits.
        var inFlight = _flowControl is null
            ? new InFlightLimits(_options.MaxRequestsInFlight, _options.MaxMutatingRequestsInFlight)
            : new InFlightLimits(0, 0);
        return new RequestLimits(inFlight, _options.RequestTimeout, _context.Time) { FlowControl = _flowControl };
    }

    private PathRoutes MakePathRoutes(AuthenticationOptions security)
    {
        var address = $"{_options.AdvertiseAddress}:{_options.SecurePort}";
        var discovery = new DiscoveryEndpoints(_catalog, _extensions.Aggregator.Apis, address)
        {
            Unestablished = () => _customResources.Unestablished,
            CatchUpAsync = TryCatchUpAsync,
        };
        return new PathRoutes(Routes(discovery, new IssuerDiscovery(security.ServiceAccounts, address)), () => discovery.Paths);
    }

    private WebApplication MakeWebServer(HandlerChain chain, bool isEmbedded)
    {
        var serving = new SecureServing(_options.BindAddress, _options.SecurePort, ServingCertificate.For(_options, _context))
        {
            RequestClientCertificate = true,
            // Not every system that a test cluster runs on can send them.
            ClientAuthorities = isEmbedded ? [] : _authentication.Authorities,
            Tls = _options.Tls,
            LargeBuffers = true,
            Handshakes = _handshakes,
            BeforeTls = _tracing is null
                ? _clients.TrackAsync
                : (connection, next) => _clients.TrackAsync(connection, tracked => _tracing.NoteConnectionAsync(tracked, next)),
        };
        return serving.Build(_context.Logs, chain.HandleAsync, ConfigureKestrel);
    }

    /// <summary>Of the etcds that <c>/readyz</c> checks.</summary>
    private TimeSpan EtcdUnavailableFor()
    {
        var main = _storage.UnavailableFor;
        var ofLeases = _stores.OfLeases?.UnavailableFor ?? TimeSpan.Zero;
        return main > ofLeases ? main : ofLeases;
    }

    private (CertificateLedger?, IssuanceRecorder?) Record(ClientCertificateAuthenticator clients)
    {
        var records = _storage.Open(RevocationApi.StoragePrefix, CertificateRecords.Resource);
        var ledger = new CertificateLedger(
            records,
            clients.Authorities.Revocations,
            _context.Time,
            _context.Logs.CreateLogger<CertificateLedger>()
        );
        clients.Used += ledger.NoteUse;
        return (ledger, new(records, clients.Authorities));
    }

    private CachedStorage StorageOn(EtcdClient etcd) =>
        new(
            etcd,
            _options.EtcdPrefix.TrimEnd('/') + "/",
            _options.EtcdCompactionInterval,
            new StorageMetrics(Prometheus.Metrics.DefaultRegistry),
            _context.Time,
            _context.Logs,
            new()
            {
                Protobuf = _options.Storage.Protobuf,
                Encryption = () => _encryption.Current,
                OlderVersions = StoredAutoscalers.ConversionOf,
            }
        );

    private static FlowControlLimits FlowControlLimitsOf(ApiServerOptions options) =>
        FlowControlLimits.FromFlags(
            (long)options.MaxRequestsInFlight + options.MaxMutatingRequestsInFlight,
            options.ListMemoryBudget,
            options.RequestTimeout
        );

    private static void ConfigureKestrel(KestrelServerOptions kestrel)
    {
        // The endpoints have their own limit, and their own error message.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.Http2.MaxStreamsPerConnection = ClientConnections.MaxStreams;
        kestrel.Limits.Http2.InitialConnectionWindowSize = 1024 * 1024;
        kestrel.Limits.Http2.InitialStreamWindowSize = 256 * 1024;
        kestrel.ResponseHeaderEncodingSelector = _ => Encoding.UTF8;
    }

    private IEnumerable<PathRoute> Routes(DiscoveryEndpoints discovery, IssuerDiscovery issuer)
    {
        foreach (var health in HealthRoutes())
        {
            var heartbeats = new ReadyzHeartbeats(() => health.PassesAsync(_background.Stopping), _context.Time);
            yield return new(
                health.Path,
                async request =>
                {
                    if (health.Path == "/readyz")
                        NameRevision(request);
                    if (!await heartbeats.TryServeAsync(request, _lifecycle.ShuttingDown))
                        await health.HandleAsync(request.Http);
                },
                IsPrefix: true
            );
        }
        yield return new("/metrics", async request =>
        {
            await _storage.MeasureSizeAsync(request.Http.RequestAborted);
            await MetricsEndpoint.HandleAsync(request.Http);
        });
        yield return new("/metrics/slis", request => MetricsEndpoint.HandleSlisAsync(request.Http));
        if (_options.Profiling)
            yield return new(
                ProfilingEndpoints.Path,
                request => ProfilingEndpoints.HandleAsync(request.Http, _context.Time),
                IsPrefix: true
            );
        yield return new(ClientConnections.Path, request => _clients.ServeAsync(request, _isolation));
        yield return new(RestoreApi.Path, request => Answer.TextAsync(request, 200, "ok"));
        if (_certificates is not null)
        {
            var revocations = new RevocationEndpoints(
                _certificates,
                _catalog,
                Path.ChangeExtension(_options.ClientCaFile, "key"),
                _context.Time
            );
            yield return new(RevocationApi.Certificates, revocations.ServeCertificatesAsync);
            yield return new(RevocationApi.Revocations, revocations.ServeRevocationsAsync);
        }
        if (_flowControl is not null)
            yield return new(DebugPages.Path, new DebugPages(_flowControl, _context.Time).ServeAsync, IsPrefix: true);
        var version = VersionDocument.Of(_catalog.Version);
        yield return new("/version", request => Answer.DocumentAsync(request, 200, version));
        if (_catalog.Version != KubernetesVersion.All[0])
            yield return new(DowngradeReport.Path, new DowngradeReport(_options, _catalog, _context.Time).ServeAsync);
        yield return new(
            StoredObjectsReport.Path,
            new StoredObjectsReport(_etcd.KeyValues, _storage.Root, _storage.Format, _catalog, _context.Time).ServeAsync
        );
        yield return new(KeysReport.Path, new KeysReport(_encryption, _authentication).ServeAsync);
        yield return new(IssuerDiscovery.ConfigurationPath, request => Answer.RawAsync(request, MediaTypes.Json, issuer.Configuration));
        yield return new(IssuerDiscovery.KeysPath, request => Answer.RawAsync(request, "application/jwk-set+json", issuer.Keys));
        var openApi = new OpenApiEndpoints(_catalog, _extensions.Aggregator.Apis);
        yield return new("/openapi/v2", openApi.ServeV2Async);
        yield return new("/openapi/v3", openApi.ServeV3Async, IsPrefix: true);
        yield return new("/api", discovery.ServeAsync, IsPrefix: true);
        yield return new("/apis", discovery.ServeAsync, IsPrefix: true);
    }

    /// <summary>For load balancers, and only while it is current.</summary>
    private void NameRevision(ApiRequest request) =>
        request.Http.Response.OnStarting(() =>
        {
            if (_storage.HasJustAnswered && _etcd.LastRevision is { } store && request.User.Groups.Contains("system:authenticated"))
                request.Http.Response.Headers[StoreRevision.Header] = $"{store}";
            return Task.CompletedTask;
        });

    private IEnumerable<HealthEndpoints> HealthRoutes()
    {
        var etcd = new HealthCheck("etcd", _storage.ProbeAsync);
        List<HealthCheck> etcdReady = [new("etcd-readiness", _storage.ProbeAsync)];
        // The etcd of Events has no check: a cluster works without them.
        if (_stores.OfLeases is { } leases)
            etcdReady.Add(new("etcd-override-leases", async cancel => await leases.ProbeAsync(cancel) ?? leases.NotReadyBecause));
        var caches = new HealthCheck("informer-sync", _ =>
            new(
                _storage.NotReadyBecause
                    ?? _authorization.NotReadyBecause
                    ?? _certificates?.NotReadyBecause
                    ?? _customResources.NotReadyBecause
                    ?? _extensions.Aggregator.NotReadyBecause
            )
        );
        // After the caches, which it reads.
        var keys = new HealthCheck(OutdatedKeyCheck.Name, cancel =>
            _storage.NotReadyBecause is null ? _keys.FailureAsync(cancel) : default
        );
        var log = new HealthCheck("log", _ => default);
        var shutdown = new HealthCheck("shutdown", _ => new(_lifecycle.IsShuttingDown ? "process is shutting down" : null));
        var hooks = _postStart.All(
            _bootstrap.Checks,
            () => _storage.NotReadyBecause,
            () => _customResources.NotReadyBecause,
            () => _extensions.Aggregator.NotReadyBecause
        );
        yield return new("/healthz", [HealthCheck.Ping, log, etcd, .. _encryption.Checks, .. hooks], Failed);
        // A server that lost etcd must not be restarted for it, unless its storage has given up. One that is shutting down is alive.
        var storage = new HealthCheck("etcd", _ => new(_storage.Failed.Exception?.GetBaseException().Message));
        yield return new("/livez", [HealthCheck.Ping, log, storage, .. hooks], Failed);
        yield return new(
            "/readyz",
            [HealthCheck.Ping, log, etcd, .. etcdReady, .. _encryption.Checks, caches, keys, .. hooks, shutdown],
            Failed
        );

        void Failed(string check, string reason) => _log.LogInformation("{Check}: {Reason}", check, reason);
    }

    private KubeletConnection KubeletConnectionOf(ApiServerOptions options, ComponentContext context)
    {
        ReloadingCertificate? certificate = null;
        CertificateAuthorities? authorities = null;
        try
        {
            if (options.KubeletClientCertificate.Length > 0)
                certificate = new ReloadingCertificate(
                    options.KubeletClientCertificate,
                    options.KubeletClientKey,
                    context.Time,
                    context.Logs.CreateLogger<ReloadingCertificate>()
                );
            if (options.KubeletCertificateAuthority.Length > 0)
                authorities = new CertificateAuthorities(
                    options.KubeletCertificateAuthority,
                    context.Time,
                    context.Logs.CreateLogger<CertificateAuthorities>()
                );
        }
        catch (Exception failure) when (failure is IOException or CryptographicException or ArgumentException)
        {
            throw new UsageException(
                $"--kubelet-client-certificate, --kubelet-client-key or --kubelet-certificate-authority cannot be loaded: {failure.Message}"
            );
        }
        return new KubeletConnection(
            _catalog,
            options.KubeletPreferredAddressTypes,
            options.AdvertiseAddress,
            certificate is null ? null : () => certificate.Current,
            authorities is null ? null : () => authorities.Certificates
        );
    }
}
