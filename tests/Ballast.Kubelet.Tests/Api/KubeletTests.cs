using System.Text.Json;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Api;

public sealed class KubeletTests : WholeKubelet
{
    private const string Manifest = """
        apiVersion: v1
        kind: Pod
        metadata: {name: sleeper, namespace: kube-system, labels: {tier: test}}
        spec:
          hostNetwork: true
          containers:
          - {name: sleeper, image: image, command: [sleep, "1000"]}
        """;

    [Fact]
    public async Task The_node_registers_and_shows_a_sign_of_life()
    {
        Run();
        V1Node? node = null;
        await Eventually.TrueAsync(
            async () => (node = await Client.Resources<V1Node>().FindAsync(null, "node-1", Cancel)) is not null,
            "the node"
        );
        Assert.Equal(
            ("zone-1", "node-1", "linux"),
            (
                node!.Metadata.Labels["topology.kubernetes.io/zone"],
                node.Metadata.Labels["kubernetes.io/hostname"],
                node.Metadata.Labels["kubernetes.io/os"]
            )
        );
        Assert.Equal(("dedicated", "10.244.7.0/24"), (Assert.Single(node.Spec.Taints).Key, node.Spec.PodCIDR));
        Assert.Equal(("64", "250"), (node.Status.Capacity["cpu"].ToString(), node.Status.Allocatable["pods"].ToString()));
        Assert.Equal(
            ("KubeletReady", "True"),
            (node.Status.Conditions.Single(c => c.Type == "Ready").Reason, node.Status.Conditions.Single(c => c.Type == "Ready").Status)
        );
        Assert.Equal([("InternalIP", "127.0.0.1"), ("Hostname", "node-1")], node.Status.Addresses.Select(a => (a.Type, a.Address)));
        var release = typeof(KubeletTests).Assembly.GetName().Version!.ToString(3);
        Assert.Equal(
            ($"hollow://{release}", "v1.36.2"),
            (node.Status.NodeInfo.ContainerRuntimeVersion, node.Status.NodeInfo.KubeletVersion)
        );
        V1Lease? lease = null;
        await Eventually.TrueAsync(
            async () => (lease = await Client.Resources<V1Lease>().FindAsync("kube-node-lease", "node-1", Cancel)) is not null,
            "the lease"
        );
        Assert.Equal(("node-1", 40), (lease!.Spec.HolderIdentity, lease.Spec.LeaseDurationSeconds));
    }

    [Fact]
    public async Task An_extended_resource_is_allocatable_as_long_as_it_is_in_the_capacity()
    {
        var nodes = Client.Resources<V1Node>();
        Run(change: o => o with { Node = o.Node with { StatusUpdateFrequency = TimeSpan.FromMilliseconds(100) } });
        await Eventually.TrueAsync(async () => await nodes.FindAsync(null, "node-1", Cancel) is not null, "the node");

        foreach (var amount in new[] { "4", "2", null })
        {
            var capacity = new Dictionary<string, string?> { ["example.com/dongle"] = amount };
            var patch = JsonSerializer.Serialize(new { status = new { capacity } });
            await nodes.StrategicMergePatchAsync(null, "node-1", patch, Cancel, subresource: "status");
            await Eventually.TrueAsync(async () => await AllocatableAsync() == amount, $"{amount ?? "no"} dongles");
        }

        async Task<string?> AllocatableAsync() =>
            (await nodes.GetAsync(null, "node-1", Cancel)).Status.Allocatable.TryGetValue("example.com/dongle", out var amount)
                ? amount.ToString()
                : null;
    }

    [Fact]
    public async Task A_static_pod_runs_without_aServer_and_is_mirrored_once_there_is_one()
    {
        var away = true;
        Server.Intercept = (_, _) =>
            Volatile.Read(ref away) ? throw new HttpRequestException("connection refused") : Task.FromResult<HttpResponseMessage?>(null);
        await File.WriteAllTextAsync(Folder["manifests/sleeper.yaml"], Manifest, Cancel);
        Run();
        await Eventually.TrueAsync(() => Processes.ListPodSandboxes().Count == 1, "the pod");
        Volatile.Write(ref away, false);

        var mirror = await Until("kube-system", "sleeper-node-1", IsReady, "the mirror pod's readiness");
        Assert.Equal(mirror!.Metadata.Annotations["kubernetes.io/config.hash"], mirror.Metadata.Annotations["kubernetes.io/config.mirror"]);
        Assert.Equal(("Node", "node-1"), (mirror.Metadata.OwnerReferences.Single().Kind, mirror.Metadata.OwnerReferences.Single().Name));
        Assert.Equal(("Running", "127.0.0.1", "test"), (mirror.Status.Phase, mirror.Status.PodIP, mirror.Metadata.Labels["tier"]));

        // Someone deletes the mirror: it comes back, with its status, and the pod has not noticed.
        var container = mirror.Status.ContainerStatuses.Single().ContainerID;
        await Pods.DeleteAsync("kube-system", "sleeper-node-1", new V1DeleteOptions { GracePeriodSeconds = 0 }, Cancel);
        var again = await Until(
            "kube-system",
            "sleeper-node-1",
            p => IsReady(p) && p!.Metadata.Uid != mirror.Metadata.Uid,
            "another mirror pod"
        );
        Assert.Equal(container, again!.Status.ContainerStatuses.Single().ContainerID);

        File.Delete(Folder["manifests/sleeper.yaml"]);
        await Until("kube-system", "sleeper-node-1", p => p is null, "the end of the mirror pod");
        Assert.Empty(Processes.ListPodSandboxes());
    }

    [Fact]
    public async Task Moving_a_manifest_away_and_back_restarts_its_pod()
    {
        var script = $"cd {Folder.Path}; trap ': >stopping; sleep 2; exit' TERM; : >began; while :; do sleep 0.05; done";
        var manifest = Manifest.Replace("[sleep, \"1000\"]", $"[sh, -c, \"{script}\"]", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Folder["manifests/sleeper.yaml"], manifest, Cancel);
        Run();
        var before = await Until("kube-system", "sleeper-node-1", p => IsReady(p) && File.Exists(Folder["began"]), "readiness");

        File.Move(Folder["manifests/sleeper.yaml"], Folder["sleeper.yaml"]);
        await Eventually.TrueAsync(() => File.Exists(Folder["stopping"]), "SIGTERM");
        File.Move(Folder["sleeper.yaml"], Folder["manifests/sleeper.yaml"]);

        var after = await Until("kube-system", "sleeper-node-1", p => IsReady(p) && ContainerOf(p) != ContainerOf(before), "the restart");
        Assert.Equal("Running", after!.Status.Phase);

        static string ContainerOf(V1Pod? pod) => pod!.Status.ContainerStatuses.Single().ContainerID;
    }

    [Fact]
    public async Task An_ordinary_pod_runs_until_it_is_deleted_and_the_deletion_is_confirmed()
    {
        Run();
        var pod = Build.Pod(isStatic: false);
        pod.Metadata.Annotations = null;
        pod.Metadata.Uid = null;
        pod.Spec.TerminationGracePeriodSeconds = 30;
        await Pods.CreateAsync(pod, Cancel);
        var running = await Until("default", "pod", IsReady, "readiness");
        Assert.StartsWith("10.244.7.", running!.Status.PodIP, StringComparison.Ordinal);
        Assert.Equal(5, running.Status.Conditions.Count);
        await Pods.DeleteAsync("default", "pod", null, Cancel);
        await Until("default", "pod", p => p is null, "the end");
    }

    private Task CreatePodAsync()
    {
        var pod = Build.Pod(isStatic: false);
        pod.Metadata.Annotations = null;
        pod.Metadata.Uid = null;
        return Pods.CreateAsync(pod, Cancel);
    }

    [Fact]
    public async Task A_status_that_a_restore_undid_is_written_again()
    {
        await CreatePodAsync();
        var restore = Server.Snapshot();
        Run();
        await Until("default", "pod", IsReady, "readiness");
        restore();
        Assert.False(IsReady(await Pods.FindAsync("default", "pod", Cancel)));
        await Until("default", "pod", IsReady, "readiness in the restored state");
    }

    [Fact]
    public async Task A_status_that_another_wrote_is_set_right()
    {
        Run();
        await CreatePodAsync();
        await Until("default", "pod", IsReady, "readiness");
        await Pods.MergePatchAsync(
            "default",
            "pod",
            new { status = new { phase = "Unknown", message = "lost" } },
            Cancel,
            subresource: "status"
        );
        await Until("default", "pod", p => p!.Status is { Phase: "Running", Message: null }, "the true status");
    }
}
