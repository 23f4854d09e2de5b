using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Nodes;

public sealed class RegistrationTests : KubeletOnFakeCri
{
    private const string Marked = """
        {
          "metadata": {"labels": {"node-role.kubernetes.io/control-plane": "", "node-restriction.kubernetes.io/pci": "yes", "disk": "ssd"}},
          "spec": {
            "unschedulable": true, "podCIDR": "10.1.2.0/24", "podCIDRs": ["10.1.2.0/24"],
            "taints": [{"key": "gpu", "effect": "NoSchedule"}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}]
          }
        }
        """;

    private ResourceClient<V1Node> Nodes => Client.Resources<V1Node>();

    [Fact]
    public async Task A_deleted_node_comes_back_at_once_as_it_was()
    {
        await RunMarkedAsync();

        await Nodes.DeleteAsync(null, "node-1", null, Cancel);

        var node = await UntilNodeAsync(_ => true);
        Assert.Equal((true, "gpu", "ssd"), (node.Spec.Unschedulable, node.Spec.Taints.Single().Key, node.GetLabel("disk")));
        Assert.DoesNotContain(node.Labels().Keys, label => label.StartsWith("node-", StringComparison.Ordinal));
        AssertAsksForRoleAndRange(node);
    }

    [Fact]
    public async Task A_node_that_others_mark_as_Unknown_reports_its_status_at_once()
    {
        await RunMarkedAsync();
        await UntilNodeAsync(IsReadyNode);

        const string Unknown = """{"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}""";
        Assert.False(IsReadyNode(await Nodes.StrategicMergePatchAsync(null, "node-1", Unknown, Cancel, subresource: "status")));

        await UntilNodeAsync(IsReadyNode);

        static bool IsReadyNode(V1Node node) => node.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true;
    }

    [Fact]
    public async Task A_reboot_is_reported_once_even_if_the_status_cannot_be_written()
    {
        await RunMarkedAsync();
        await StopAsync();
        await Nodes.MergePatchAsync(null, "node-1", """{"status": {"nodeInfo": {"bootID": "earlier"}}}""", Cancel, "status");
        var writes = 0;
        Server.Intercept = (request, _) =>
            request.RequestUri!.AbsolutePath == "/api/v1/nodes/node-1/status" && Interlocked.Increment(ref writes) <= 2
                ? throw new HttpRequestException("refused")
                : Task.FromResult<HttpResponseMessage?>(null);

        Run(Runtime, Quiet);

        await UntilNodeAsync(node => node.Status.NodeInfo.BootID != "earlier");
        await UntilEventAsync("Rebooted", "node-1");
        var events = await Client.Resources<Corev1Event>().ListAsync(ListScope.All, Cancel);
        Assert.Equal(1, events.Items.Single(e => e.Reason == "Rebooted").Count);
    }

    [Fact]
    public async Task A_node_that_nobody_changes_is_not_read_for_each_status_report()
    {
        var (reads, reports) = (0, 0);
        Server.AfterRequest = request =>
        {
            if (request.Method == HttpMethod.Get && request.RequestUri!.AbsolutePath == "/api/v1/nodes/node-1")
                Interlocked.Increment(ref reads);
            else if (request.RequestUri!.AbsolutePath == "/api/v1/nodes/node-1/status")
                Interlocked.Increment(ref reports);
        };

        Run(Runtime, o =>
            o with
            {
                Node = o.Node with { StatusUpdateFrequency = TimeSpan.FromMilliseconds(100), StatusReportFrequency = TimeSpan.Zero },
            }
        );

        await Eventually.TrueAsync(() => Volatile.Read(ref reports) >= 30, "30 reports");
        // It is read while the watch has not yet seen the last report.
        Assert.InRange(Volatile.Read(ref reads), 0, 20);
    }

    [Fact]
    public async Task A_node_that_was_deleted_while_its_kubelet_was_stopped_starts_from_the_flags()
    {
        await RunMarkedAsync();
        await StopAsync();
        await Nodes.DeleteAsync(null, "node-1", null, Cancel);

        Run(Runtime, Quiet);

        var node = await UntilNodeAsync(_ => true);
        Assert.Equal((null, "dedicated", null), (node.Spec.Unschedulable, node.Spec.Taints.Single().Key, node.GetLabel("disk")));
        AssertAsksForRoleAndRange(node);
    }

    [Fact]
    public async Task Pods_end_when_their_node_loses_the_range_of_their_addresses()
    {
        await RunMarkedAsync();
        await CreateAsync(pod => pod.Spec.Tolerations = [new() { Key = "node.kubernetes.io/unreachable", OperatorProperty = "Exists" }]);
        await Until("default", "pod", IsReady, "the pod");

        await Nodes.StrategicMergePatchAsync(null, "node-1", """{"spec": {"podCIDRs": null, "podCIDR": "10.1.3.0/24"}}""", Cancel);

        await Until("default", "pod", pod => pod?.Status is { Phase: "Failed", Reason: "PodCIDRChanged" }, "its end");
    }

    [Fact]
    public async Task An_external_cloud_provider_initializes_the_node_and_owns_its_addresses()
    {
        Run(Runtime, o =>
            o with
            {
                Node = o.Node with
                {
                    HasExternalCloud = true,
                    IsIPGiven = true,
                    ProviderID = "cloud://1",
                    StatusUpdateFrequency = TimeSpan.FromMilliseconds(100),
                    StatusReportFrequency = TimeSpan.Zero,
                },
            }
        );
        var node = await UntilNodeAsync(_ => true);
        Assert.Equal(("cloud://1", "127.0.0.1"), (node.Spec.ProviderID, node.GetAnnotation("alpha.kubernetes.io/provided-node-ip")));
        Assert.Contains(node.Spec.Taints, t =>
            t is { Key: "node.cloudprovider.kubernetes.io/uninitialized", Value: "true", Effect: "NoSchedule" }
        );

        var status = new { addresses = new[] { new { type = "ExternalIP", address = "192.0.2.1" } } };
        await Nodes.MergePatchAsync(null, "node-1", new { status }, Cancel, "status");
        await Nodes.StrategicMergePatchAsync(
            null,
            "node-1",
            """{"status": {"nodeInfo": {"osImage": "stale"}}}""",
            Cancel,
            subresource: "status"
        );

        node = await UntilNodeAsync(n => n.Status.NodeInfo.OsImage != "stale");
        Assert.Equal("192.0.2.1", node.Status.Addresses.Single().Address);
    }

    private static void AssertAsksForRoleAndRange(V1Node node) =>
        Assert.Equal(
            ("true", "10.1.2.0/24"),
            (node.GetAnnotation(ReturningNode.WasControlPlane), node.GetAnnotation(ReturningNode.PodRanges))
        );

    /// <summary>No round of its own comes in time: only the watch can wake it.</summary>
    private static KubeletOptions Quiet(KubeletOptions options) =>
        options with
        {
            PodCidr = null,
            Node = options.Node with { StatusUpdateFrequency = TimeSpan.FromHours(1) },
        };

    private async Task RunMarkedAsync()
    {
        Run(Runtime, Quiet);
        await UntilNodeAsync(_ => true);
        await Nodes.StrategicMergePatchAsync(null, "node-1", Marked, Cancel);
        await Eventually.TrueAsync(() => Fake.PodCidr == "10.1.2.0/24", "the kubelet has seen it");
    }

    private async Task<V1Node> UntilNodeAsync(Func<V1Node, bool> holds)
    {
        V1Node? node = null;
        await Eventually.TrueAsync(
            async () => (node = await Nodes.FindAsync(null, "node-1", Cancel)) is not null && holds(node),
            "the node"
        );
        return node!;
    }
}
