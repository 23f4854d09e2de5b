using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ComponentBase;
using Ballast.ControllerManager.Tests.Scenarios;
using Ballast.Testing;
using Ballast.Testing.Api;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;
using Ballast.Testing.Events;
using Ballast.Testing.Scenarios;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ControllerManager.Tests.OptionalApis;

/// <summary>The APIs behind <c>--runtime-config</c> on a real API server of 1.36, and their controllers under their own roles.</summary>
public sealed class OptionalApiTests(OptionalApiTests.ControlPlane plane) : IClassFixture<OptionalApiTests.ControlPlane>
{
    private static readonly IReadOnlyDictionary<string, JsonNode> Scenarios = ScenarioFiles.Beside<OptionalApiTests>();

    public static TheoryData<string> Names => [.. Scenarios.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Scenario(string name) => PlayAsync(plane.Admin, Scenarios[name]);

    [Fact]
    public async Task A_migration_writes_old_objects_in_the_new_version()
    {
        await PlayAsync(
            plane.Admin,
            """
            - create customresourcedefinitions/widgets.example.com:
                spec:
                  group: example.com
                  scope: Cluster
                  names: {plural: widgets, kind: Widget}
                  versions: [&v1 {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
            - until widgets: []
            - create widgets/old:
            - patch customresourcedefinitions/widgets.example.com: {spec: {versions: [{<<: *v1, storage: false}, {<<: *v1, name: v2}]}}
            """
        );
        await Eventually.TrueAsync(async () =>
        {
            // Until the version is served, the answer is plain text.
            using var answer = await plane.Server.Admin.GetAsync("/apis/example.com/v2/widgets/old", Cluster.Cancel);
            return answer.StatusCode == HttpStatusCode.OK;
        });
        Assert.Equal("example.com/v1", await StoredVersionAsync());
        await PlayAsync(
            plane.Admin,
            """
            - create storageversionmigrations/widgets: {spec: {resource: {group: example.com, resource: widgets}}}
            - until storageversionmigrations/widgets: {status: {conditions: [{type: Succeeded, status: "True"}]}}
            - until widgets/old: {metadata: {generation: 1}}
            """
        );
        Assert.Equal("example.com/v2", await StoredVersionAsync());

        async Task<string?> StoredVersionAsync()
        {
            using var etcd = plane.Etcd.CreateClient();
            var stored = await etcd.KeyValues.GetAsync("/registry/example.com/widgets/old", Cluster.Cancel);
            return (string?)JsonNode.Parse(stored!.Value.Span)!["apiVersion"];
        }
    }

    [Fact]
    public async Task Nobody_speaks_for_a_signer_without_the_right_to()
    {
        await PlayAsync(
            plane.Admin,
            """
            - create clusterroles/writer:
                rules: [{apiGroups: [certificates.k8s.io], resources: [clustertrustbundles, podcertificaterequests, "*/status"], verbs: ["*"]}]
            - create clusterrolebindings/writer:
                roleRef: {kind: ClusterRole, name: writer}
                subjects: [{kind: ServiceAccount, namespace: kube-system, name: writer}]
            """
        );
        await PlayAsync(
            plane.As("writer"),
            """
            - until podcertificaterequests: {}
            - create clustertrustbundles/anybody: {spec: {trustBundle: $CA}}
            - create clustertrustbundles/a.io:b:c fails with not permitted to attest: {spec: {signerName: a.io/b, trustBundle: $CA}}
            - create podcertificaterequests/mine:
                spec: {signerName: a.io/b, stubPKCS10Request: $REQUEST, podName: p, podUID: p, nodeName: a, nodeUID: a, serviceAccountName: s, serviceAccountUID: s}
            - patch podcertificaterequests/mine/status fails with not permitted to sign:
                status: {conditions: [{type: Denied, status: "True", reason: Test, lastTransitionTime: "2030-01-01T00:00:00Z"}]}
            """
        );
    }

    [Fact]
    public async Task Kubectl_lists_and_explains_them()
    {
        var tables = await plane.Server.KubectlAsync("get " + string.Join(',', ApiKinds.Optional.Select(k => k.Resource.Resource)));
        Assert.Contains("COMMONENCODINGVERSION", tables.Output, StringComparison.Ordinal);
        Assert.Contains(
            "deviceSelector",
            (await plane.Server.KubectlAsync("explain devicetaintrules.spec")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_gate_without_its_API_holds_up_no_other_controller()
    {
        await using var cluster = new Cluster(options: new() { Gates = Cluster.AllGates, RootCertificates = "the CA" });
        await using var leader = new Leader(
            cluster,
            [
                .. KnownControllers.All.Where(d => d.Gate is not null).Select(d => d.Name),
                "device-taint-eviction-controller",
                "serviceaccount",
            ]
        );
        await PlayAsync(cluster.Client, "[create namespaces/kube-system: {}, until serviceaccounts/default: {}]");
        Assert.DoesNotContain(KnownControllers.Select(["*"], new()), d => d.Gate is not null);
    }

    private static Task PlayAsync(ApiClient client, string steps) => PlayAsync(client, YamlBody.Parse(steps).Value);

    private static Task PlayAsync(ApiClient client, JsonNode? steps)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var player = new ScenarioPlayer(client, "kube-system");
        player.Kinds.InsertRange(
            0,
            from kind in ApiKinds.Optional
            let beta = KubernetesVersion.Unstated.BetaOf(kind.Resource.Group, kind.Resource.Resource)
            where beta is not null
            select kind with
            {
                Resource = kind.Resource with { Version = beta },
            }
        );
        player.Kinds.Add(new(new("example.com", "v1", "widgets"), "Widget", IsNamespaced: false));
        player.Variables["CA"] = NewAuthority();
        player.Variables["LEAF"] = Requests.SelfSigned(key, isAuthority: false, TimeSpan.FromHours(2));
        player.Variables["REQUEST"] = Convert.ToBase64String(
            new CertificateRequest("", key, HashAlgorithmName.SHA256).CreateSigningRequest()
        );
        return player.PlayAsync(steps);
    }

    private static string NewAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return Requests.SelfSigned(key, isAuthority: true, TimeSpan.FromHours(2));
    }

    public class ControlPlane : IAsyncLifetime
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly List<ApiClient> _clients = [];
        private Task _running = Task.CompletedTask;

        public EtcdCluster Etcd { get; private set; } = null!;

        public TestApiServer Server { get; private set; } = null!;

        public ApiClient Admin => field ??= Connect();

        protected virtual KubernetesVersion Version => KubernetesVersion.Unstated;

        protected virtual string RuntimeConfig => "api/all=true";

        public ApiClient As(string account)
        {
            var client = Connect();
            client.HttpClient.DefaultRequestHeaders.Add("Impersonate-User", "system:serviceaccount:kube-system:" + account);
            return client;
        }

        public async ValueTask InitializeAsync()
        {
            Etcd = await EtcdCluster.StartAsync();
            Server = await TestApiServer.StartAsync(Etcd, options =>
                options with
                {
                    RuntimeConfig = [RuntimeConfig],
                    KubernetesVersion = Version,
                }
            );
            var informers = new SharedInformerFactory(Admin, TimeProvider.System, NullLoggerFactory.Instance) { Version = Version };
            var context = new ControllerContext(
                Admin,
                informers,
                new RecordedEvents(),
                TimeProvider.System,
                NullLoggerFactory.Instance,
                new() { Gates = Cluster.AllGates, RootCertificates = NewAuthority() }
            );
            var controllers = KnownControllers
                .All.Where(d => d.Gate is not null || d.Alias is "device-taint-eviction-controller" or "resourcequota")
                .Select(d => (d.Name, (Func<CancellationToken, Task>)d.Create(context with { Client = As(d.Identity) })!.RunAsync));
            _running = ControllerManager.RunAsync([.. controllers], informers, NullLogger.Instance, _stop.Token);
            await PlayAsync(Admin, "- until storageversions/core.pods: {}");
        }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _clients.ForEach(c => c.Dispose());
            await Server.DisposeAsync();
            await Etcd.DisposeAsync();
            _stop.Dispose();
            GC.SuppressFinalize(this);
        }

        private ApiClient Connect()
        {
            _clients.Add(ClientFactory.Create(Server.KubeconfigPath, "test"));
            return _clients[^1];
        }
    }
}
