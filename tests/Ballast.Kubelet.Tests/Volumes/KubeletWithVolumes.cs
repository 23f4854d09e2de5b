using System.Collections.Concurrent;
using System.Security.Cryptography;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Tests.Api;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using Ballast.Testing.Events;
using Google.Protobuf;
using Grpc.Core;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Wire = global::Csi.V1;

namespace Ballast.Kubelet.Tests.Volumes;

/// <summary>A whole kubelet with a CSI driver and a container runtime that the test plays.</summary>
public abstract class KubeletWithVolumes : WholeKubelet, IAsyncLifetime
{
    private const string UniqueName = "kubernetes.io/csi/disks^disk-1";
    private protected const string Claim = "persistentVolumeClaim: {claimName: data}";

    private readonly ConcurrentQueue<(string Method, byte[] Request)> _calls = new();
    private IAsyncDisposable _driver = null!;

    private protected FakeCri Cri { get; private set; } = null!;

    private protected CriRuntime Runtime { get; private set; } = null!;

    private protected bool IsStuck { get; set; }

    private protected bool CanExpand { get; set; } = true;

    /// <summary>The driver's method that answers with <see cref="Failure"/>.</summary>
    private protected string? Failing { get; set; }

    private protected StatusCode Failure { get; set; } = StatusCode.Internal;

    private protected StatusCode Expansion { get; set; }

    private protected long MaxVolumes { get; set; }

    private protected static string AttachmentName => "csi-" + Convert.ToHexStringLower(SHA256.HashData("disk-1disksnode-1"u8));

    async ValueTask IAsyncLifetime.InitializeAsync()
    {
        Directory.CreateDirectory(Folder["plugins_registry"]);
        var driver = GrpcSocket.Serve(Folder["plugins_registry/disks.sock"], Answer);
        await driver.StartAsync(Cancel);
        _driver = driver;
        // Too long for a socket address, as on the hosts of `up`.
        File.Move(Folder["plugins_registry/disks.sock"], Folder[$"plugins_registry/{new string('d', 100)}.sock"]);
        Cri = await FakeCri.StartAsync(Folder["cri.sock"]);
        Cri.Images["image:1"] = new() { Id = "sha256:image" };
        var settings = new CriSettings("127.0.0.1", Folder["logs"], Folder["seccomp"], new PodDns([], ""));
        Runtime = new(
            new CriConnection(Cri.Socket),
            settings,
            _ => Task.CompletedTask,
            TimeProvider.System,
            NullLogger<CriRuntime>.Instance
        );
        Run(Runtime);
        await Eventually.TrueAsync(
            async () => await Client.Resources<V1CSINode>().FindAsync(null, "node-1", Cancel) is not null,
            "the registration"
        );
    }

    async ValueTask IAsyncDisposable.DisposeAsync()
    {
        await StopAsync();
        await Runtime.DisposeAsync();
        await Cri.DisposeAsync();
        await _driver.DisposeAsync();
        await base.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private protected Wire.NodePublishVolumeRequest Published =>
        Wire.NodePublishVolumeRequest.Parser.ParseFrom(Calls("NodePublishVolume")[0]);

    private protected List<byte[]> Calls(string method) => [.. _calls.Where(c => c.Method == method).Select(c => c.Request)];

    private IMessage Answer(string method, byte[] request)
    {
        _calls.Enqueue((method, request));
        Wire.Capability[] capabilities = [Wire.Capability.StageUnstageVolume, Wire.Capability.ExpandVolume, Wire.Capability.GetVolumeStats];
        return method switch
        {
            _ when method == Failing => throw new RpcException(new(Failure, "out of order")),
            "GetInfo" => new PluginRegistration.V1.PluginInfo
            {
                Type = "CSIPlugin",
                Name = "disks",
                SupportedVersions = { "1.0.0" },
            },
            "NodeGetInfo" => new Wire.NodeGetInfoResponse
            {
                NodeId = "i-1",
                MaxVolumesPerNode = MaxVolumes,
                AccessibleTopology = new() { Segments = { ["disks/zone"] = "a" } },
            },
            "NodeGetCapabilities" => new Wire.NodeGetCapabilitiesResponse
            {
                Capabilities =
                {
                    capabilities
                        .Where(c => CanExpand || c != Wire.Capability.ExpandVolume)
                        .Select(c => new Wire.NodeServiceCapability { Rpc = new() { Type = c } }),
                },
            },
            "NodeGetVolumeStats" => new Wire.NodeGetVolumeStatsResponse
            {
                Usage =
                {
                    new Wire.VolumeUsage
                    {
                        Unit = Wire.VolumeUsage.Types.Unit.Bytes,
                        Total = 10,
                        Used = 3,
                        Available = 7,
                    },
                },
            },
            "NodeUnpublishVolume" when IsStuck => throw new RpcException(new(StatusCode.Internal, "target is busy")),
            "NodeExpandVolume" when Expansion != StatusCode.OK => throw new RpcException(new(Expansion, "no room")),
            _ => new Wire.Nothing(),
        };
    }

    private protected Task<V1Node> NodeAsync() => Client.Resources<V1Node>().GetAsync(null, "node-1", Cancel);

    private protected Task InUseAsync(bool wanted) =>
        Eventually.TrueAsync(
            async () => ((await NodeAsync()).Status.VolumesInUse ?? []).Contains(UniqueName) == wanted,
            $"in use: {wanted}"
        );

    private protected async Task RefusedAsync(string reason) =>
        await ExpectedEvents.In(Client).UntilAsync($"Warning FailedMount *{reason}*");

    private protected async Task AttachAsync()
    {
        await CreateAttachmentAsync();
        await ReportAttachedAsync();
    }

    private protected Task CreateAttachmentAsync() => CreateAsync<V1VolumeAttachment>($$"""{metadata: {name: {{AttachmentName}} } }""");

    private protected async Task ReportAttachedAsync()
    {
        await StatusAsync<V1VolumeAttachment>(null, AttachmentName, """{"attached":true,"attachmentMetadata":{"lun":"7"}}""");
        await StatusAsync<V1Node>(null, "node-1", $$"""{"volumesAttached":[{"name":"{{UniqueName}}"}]}""");
    }

    private protected async Task BindAsync(string source) =>
        await CreateAsync<V1PersistentVolume>(
            $$"""{metadata: {name: pv}, spec: {capacity: {storage: 2Gi}, claimRef: {uid: {{(await ClaimAsync("data")).Uid()}} }, {{source}} } }"""
        );

    private protected async Task<V1PersistentVolumeClaim> ClaimAsync(string name)
    {
        await CreateAsync<V1PersistentVolumeClaim>(
            $$"""{metadata: {name: {{name}}, namespace: default}, spec: {volumeName: pv, resources: {requests: {storage: 2Gi} } } }"""
        );
        return await StatusAsync<V1PersistentVolumeClaim>("default", name, """{"phase":"Bound","capacity":{"storage":"1Gi"}}""");
    }

    private protected Task<V1Pod> PodAsync(string name, string volume, string use = "volumeMounts: [{name: v, mountPath: /v}]") =>
        CreateAsync<V1Pod>(
            $$"""
            metadata: {name: {{name}}, namespace: default}
            spec: {nodeName: node-1, volumes: [{name: v, {{volume}} }], containers: [{name: c, image: "image:1", {{use}} }]}
            """
        );

    private protected Task<T> StatusAsync<T>(string? ns, string name, string status)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        Client.Resources<T>().MergePatchAsync(ns, name, $$"""{"status":{{status}} }""", Cancel, "status");

    private protected Task<T> CreateAsync<T>(string yaml, Action<T>? change = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var item = KubernetesYaml.Deserialize<T>(yaml);
        change?.Invoke(item);
        return Client.Resources<T>().CreateAsync(item, Cancel);
    }

    private protected async Task RunWithVolumeAsync(string settings = "")
    {
        await CreateAsync<V1CSIDriver>($$"""{metadata: {name: disks}, spec: {attachRequired: false, {{settings}} } }""");
        await BindAsync("csi: {driver: disks, volumeHandle: disk-1}");
        await PodAsync("a", Claim);
        await Until("default", "a", IsReady, "the pod");
    }
}
