using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Client.Fencing;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Serving;
using Ballast.ControllerManager.Fencing;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.PodGarbageCollection;
using Ballast.ControllerManager.TaintEviction;
using Ballast.ControllerManager.Tests.Nodes;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.Fencing;

[Collection(nameof(Idle))]
public sealed class FencingTests : IAsyncDisposable
{
    private const string Node = "w1-a";

    private readonly FailingNodes _nodes = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-fencing-").FullName;
    private bool _isRefused;

    private FakeHosts Hosts => _nodes.Hosts;

    [Fact]
    public async Task A_node_gets_workers_of_other_zones_as_peers_and_none_during_a_pause()
    {
        await _nodes.AddNodesAsync("w4-a", "cp-b");
        await StartAsync("true");
        Assert.Equal(["w2-b", "w3-c"], FencingMarks.PeersOf(await _nodes.NodeAsync(Node)).Select(peer => peer.Node));
        Assert.Empty(FencingMarks.PeersOf(await _nodes.NodeAsync("w2-b")));

        var metadata = new V1ObjectMeta { NamespaceProperty = RemediationLog.Namespace, Name = RemediationLog.Name };
        var pause = new V1ConfigMap
        {
            Metadata = metadata,
            Data = new Dictionary<string, string> { ["pause"] = """{"until": null, "reason": ""}""" },
        };
        await _nodes.Cluster.Client.Resources<V1ConfigMap>().CreateAsync(pause, Cluster.Cancel);
        await PassUntilAsync(node => FencingMarks.PeersOf(node).Count == 0);
    }

    [Fact]
    public async Task Only_the_promised_pods_of_a_lost_node_are_deleted_by_force_and_only_after_the_deadline()
    {
        await _nodes.AddPodAsync("hasty", Node, FailingNodes.Unreachable(0));
        await _nodes.AddPodAsync("patient", Node, FailingNodes.Unreachable(600), OptIn);
        await StartAsync("true");
        await PromiseAsync();
        await _nodes.AddPodAsync("unpromised", Node, FailingNodes.Unreachable(0), OptIn);

        Hosts.Gone = [Node];
        await _nodes.PassAsync(19);
        Assert.Null(await FenceAsync());
        await _nodes.PassAsync(4);

        await UntilPodsAsync("hasty", "patient", "unpromised");
        Assert.Empty(await _nodes.LeavingAsync());
        Assert.Equal(["ballast.dev/fenced=self-fenced"], await FencesAsync());
        Assert.Equal([$"NodeFencing {Node}"], Hosts.Remediations);

        Hosts.Gone = [];
        await _nodes.PassAsync(15);
        Assert.Equal(FencingMarks.SelfFenced, await FenceAsync());
        await AnnotateAsync(new FencingPromise("2", [], []));
        await PassUntilAsync(node => FencingMarks.FenceOf(node) is null);
    }

    [Fact]
    public async Task A_kubelet_of_an_earlier_release_gets_the_only_taint_that_it_knows()
    {
        await StartAsync("true");
        await PromiseAsync();
        var promise = JsonNode.Parse((await _nodes.NodeAsync(Node)).GetAnnotation(FencingPromise.Annotation))!.AsObject();
        Assert.True(promise.Remove("taint"));
        await AnnotateAsync(promise.ToJsonString());

        Hosts.Gone = [Node];
        await PassUntilAsync(node => FencingMarks.FenceOf(node) is not null);
        Assert.Equal(["node.kubernetes.io/out-of-service=self-fenced"], await FencesAsync());
        await UntilPodsAsync();
    }

    [Fact]
    public async Task A_pod_that_opts_in_beside_etcd_is_warned_of()
    {
        var etcd = Make.Pod("etcd", "etcd", "kube-system");
        (etcd.Spec.NodeName, etcd.Metadata.Labels["component"]) = (Node, "etcd");
        await _nodes.CreateAsync(etcd);
        await _nodes.AddPodAsync("apart", "w2-b", change: OptIn);
        await StartAsync("true");
        await PassUntilAsync(node => FencingMarks.PeersOf(node).Count > 0);
        await _nodes.Cluster.Events.SingleAsync("Warning FencingBesideEtcd*");
    }

    [Fact]
    public async Task A_node_that_has_lost_only_the_control_plane_is_fenced_after_its_peers_have_refused_it()
    {
        await StartAsync("true");
        await PromiseAsync();
        Hosts.CutOff = [Node];
        await _nodes.PassAsync(36);
        Assert.Equal((true, null), (_isRefused, await FenceAsync()));
        await _nodes.PassAsync(12);
        await UntilPodsAsync();
    }

    [Theory]
    [InlineData("all workers are cut off, and it is the last to return")]
    [InlineData("it is cut off with one of its two peers")]
    [InlineData("it is overloaded")]
    [InlineData("the gate refuses")]
    public async Task A_node_keeps_its_permit_if(string what)
    {
        await StartAsync("true");
        await PromiseAsync();
        (Hosts.CutOff, Hosts.Decision) = what switch
        {
            "all workers are cut off, and it is the last to return" => ([Node, "w2-b", "w3-c"], RemediationDecision.Allowed),
            "it is cut off with one of its two peers" => ([Node, "w2-b"], RemediationDecision.Allowed),
            "the gate refuses" => ([Node], RemediationDecision.RateLimited),
            _ => (Hosts.CutOff, Hosts.Decision),
        };
        _nodes.Overloaded.Add(Node);
        await _nodes.PassAsync(what == "it is overloaded" ? 29 : 119);
        Hosts.CutOff = [Node];
        await _nodes.PassAsync(5);
        Hosts.CutOff = [];
        _nodes.Overloaded.Clear();
        await _nodes.PassAsync(30);

        Assert.Equal((false, null), (_isRefused, await FenceAsync()));
        Assert.Empty(Hosts.Remediations);
    }

    [Fact]
    public async Task A_node_is_out_of_service_only_when_the_command_has_powered_it_off()
    {
        var command = Path.Combine(Directory.CreateDirectory($"{_folder}/fencing").FullName, "off");
        await File.WriteAllTextAsync(
            command,
            $"#!/bin/sh\n[ -e '{_folder}/works' ] || {{ echo no BMC >&2; exit 1; }}\necho \"$@\" >'{_folder}/off'\n",
            Cluster.Cancel
        );
        File.SetUnixFileMode(command, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await StartAsync("command: 'off'");
        Hosts.Gone = [Node];
        await _nodes.Cluster.Events.UntilAsync($"Warning PowerOffFailed Node {Node} is not fenced: no BMC", meanwhile: () =>
            _nodes.PassAsync(2)
        );
        Assert.Null(await FenceAsync());

        await File.WriteAllTextAsync($"{_folder}/works", "", Cluster.Cancel);
        await PassUntilAsync(node => FencingMarks.FenceOf(node) == FencingMarks.PoweredOff);
        Assert.Equal($"{Node}\n", await File.ReadAllTextAsync($"{_folder}/off", Cluster.Cancel));
        await UntilPodsAsync();

        Hosts.Gone = [];
        await PassUntilAsync(node => FencingMarks.FenceOf(node) is null);
    }

    [Fact]
    public async Task A_webhook_sees_the_managers_certificate_and_has_to_say_that_the_machine_is_off()
    {
        using var certificate = SelfSignedCertificate.Create("power", IPAddress.Loopback, TimeProvider.System);
        var calls = new ConcurrentQueue<string>();
        var serving = new SecureServing(IPAddress.Loopback, 0, () => certificate) { RequestClientCertificate = true };
        await using var webhook = serving.Build(_nodes.Cluster.Logs, async http =>
        {
            using var body = new StreamReader(http.Request.Body);
            calls.Enqueue($"{http.Connection.ClientCertificate?.Thumbprint} {await body.ReadToEndAsync(Cluster.Cancel)}");
            http.Response.StatusCode = calls.Count == 1 ? 202 : 200;
        });
        await webhook.StartAsync(Cluster.Cancel);
        await TrustAsync();
        await StartAsync($"webhook: {webhook.Urls.Single()}/off");

        Hosts.Gone = [Node];
        await PassUntilAsync(node => FencingMarks.FenceOf(node) == FencingMarks.PoweredOff);

        Assert.Equal(Enumerable.Repeat($$"""{{certificate.Thumbprint}} {"node":"{{Node}}"}""", 2), calls);

        async Task TrustAsync()
        {
            using var key = certificate.GetECDsaPrivateKey()!;
            var (pem, secret) = (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
            await File.WriteAllTextAsync($"{Directory.CreateDirectory($"{_folder}/fencing").FullName}/webhook-ca.crt", pem, Cluster.Cancel);
            var kubeconfig = $$$"""
                apiVersion: v1
                kind: Config
                current-context: c
                contexts: [{name: c, context: {cluster: c, user: u}}]
                clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]
                users: [{name: u, user: {client-certificate-data: {{{Encode(pem)}}}, client-key-data: {{{Encode(secret)}}} }}]
                """;
            await File.WriteAllTextAsync($"{_folder}/kubeconfig", kubeconfig, Cluster.Cancel);
        }

        static string Encode(string text) => Convert.ToBase64String(Encoding.ASCII.GetBytes(text));
    }

    public async ValueTask DisposeAsync()
    {
        await _nodes.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static void OptIn(V1Pod pod) => pod.Metadata.Labels[FencingMarks.Label] = "true";

    private async Task StartAsync(string setting)
    {
        await _nodes.ConfigureAsync(FencingSettings.Key, setting);
        await _nodes.AddNodesAsync("cp-a", Node, "w2-b", "w3-c");
        await _nodes.AddPodAsync("database", Node, change: OptIn);
        await _nodes.Cluster.RunAsync(
            c => new NodeLifecycleController(c with { Nodes = Hosts.Access(c.Client) }),
            c => new TaintEvictionController(c),
            c => new PodGarbageCollector(c),
            c => new FencingController(c, Hosts.Access(c.Client, _folder))
        );
        await _nodes.PassAsync(5);
    }

    /// <summary>As the node's kubelet would: it promises, and then asks its peers.</summary>
    private async Task PromiseAsync()
    {
        var peers = FencingMarks.PeersOf(await _nodes.NodeAsync(Node));
        await AnnotateAsync(
            new FencingPromise(
                "1",
                peers,
                [.. (await _nodes.Cluster.ListAsync<V1Pod>()).Where(FencingMarks.HasOptedIn).Select(pod => pod.Uid())]
            )
        );
        _nodes.EveryTick = () =>
            _isRefused |= !Hosts.IsGone(Node) && peers.Where(peer => Hosts.GrantsOf(peer.Node).Grant(Node)).ToList() is [];
        await _nodes.PassAsync(6);
    }

    private Task<V1Node> AnnotateAsync(FencingPromise promise) => AnnotateAsync($"{promise}");

    private Task<V1Node> AnnotateAsync(string promise) =>
        _nodes
            .Cluster.Client.Resources<V1Node>()
            .MergePatchAsync(
                null,
                Node,
                new { metadata = new { annotations = new JsonObject { [FencingPromise.Annotation] = promise } } },
                Cluster.Cancel
            );

    private async Task<string?> FenceAsync() => FencingMarks.FenceOf(await _nodes.NodeAsync(Node));

    private async Task<IEnumerable<string>> FencesAsync() =>
        (await _nodes.NodeAsync(Node)).Spec.Taints.Where(t => t.Key != Taints.Unreachable).Select(t => $"{t.Key}={t.Value}");

    private Task PassUntilAsync(Func<V1Node, bool> holds) =>
        _nodes.Cluster.UntilAsync(
            async () =>
            {
                await _nodes.PassAsync(2);
                return holds(await _nodes.NodeAsync(Node));
            },
            "the controller to act"
        );

    private Task UntilPodsAsync(params string[] left) =>
        _nodes.Cluster.UntilAsync(
            async () => (await _nodes.Cluster.ListAsync<V1Pod>()).Select(pod => pod.Name()).Order().SequenceEqual(left),
            "the fenced pods to be gone"
        );
}
