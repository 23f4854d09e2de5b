using Ballast.Testing;
using k8s;
using k8s.Models;

namespace Ballast.TestClusters.Tests;

public sealed class ClockTests : ClusterTest
{
    [Fact]
    public async Task A_killed_node_loses_its_pods_and_can_return()
    {
        await StartAsync(new() { Nodes = 2 });
        await Cluster.ApplyAsync(Web, Cancel);
        var victim = (await ReadyPodsAsync(2))[0].Spec.NodeName;

        await Cluster.Faults.KillNodeAsync(victim, Cancel);
        await Cluster.Faults.AdvanceClockAsync(TimeSpan.FromMinutes(2), Cancel);
        // The pods' 5 minutes count from the taint, and on a busy machine that can come after the jump.
        await UntilAsync("the node is tainted", async () =>
            (await Client.CoreV1.ReadNodeAsync(victim, cancellationToken: Cancel)).Spec.Taints?.Any(t => t.Effect == "NoExecute") == true
        );
        await Cluster.Faults.AdvanceClockAsync(TimeSpan.FromMinutes(8), Cancel);

        await ReadyPodsAsync(2, pod => pod.Spec.NodeName != victim);
        Assert.Equal("Unknown", await ReadinessAsync(victim));
        await Cluster.Faults.StartNodeAsync(victim, Cancel);
        Assert.Equal("True", await ReadinessAsync(victim));
        await UntilAsync("the evicted pod is gone", async () => (await PodsAsync()).Count == 2);
    }

    [Fact]
    public async Task A_jump_starts_a_cron_job_and_leaves_nodes_ready()
    {
        await StartAsync();
        var tomorrow = Cluster.Clock.GetUtcNow().AddHours(23);
        await Cluster.ApplyAsync(
            $$$"""
            apiVersion: batch/v1
            kind: CronJob
            metadata: {name: nightly}
            spec:
              schedule: "0 {{{tomorrow.Hour}}} * * *"
              timeZone: Etc/UTC
              jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: job, image: busybox}]}} }}
            """,
            Cancel
        );

        // The fourth jump passes the job's time. A timer that is set during a jump counts from its end, so a fifth one follows.
        for (var jump = 0; jump < 5; jump++)
            await Cluster.Faults.AdvanceClockAsync(TimeSpan.FromHours(6), Cancel);

        await UntilAsync("the job has a pod", async () => (await PodsAsync()).Count == 1);
        Assert.True((await PodsAsync())[0].CreationTimestamp() > DateTime.UtcNow.AddHours(21));
        var events = await Client.CoreV1.ListEventForAllNamespacesAsync(cancellationToken: Cancel);
        Assert.DoesNotContain(events.Items, e => e.Reason == "NodeNotReady");
        Assert.Equal("True", await ReadinessAsync("node-1"));
    }

    [Fact]
    public async Task A_jump_ends_events_and_the_tests_own_timers()
    {
        await StartAsync(ApiOnly);
        await Cluster.ApplyAsync("{apiVersion: v1, kind: Event, metadata: {name: a}, involvedObject: {namespace: default}}", Cancel);
        var (soon, late) = (
            Task.Delay(TimeSpan.FromHours(1), Cluster.Clock, Cancel),
            Task.Delay(TimeSpan.FromHours(3), Cluster.Clock, Cancel)
        );

        await Cluster.Faults.AdvanceClockAsync(TimeSpan.FromHours(2), Cancel);

        await soon.WaitAsync(Patience.Seconds(30), Cancel);
        await UntilAsync("the event is gone", async () =>
            (await Client.CoreV1.ListNamespacedEventAsync(Default, cancellationToken: Cancel)).Items.Count == 0
        );
        Assert.False(late.IsCompleted);
    }

    private async Task<string> ReadinessAsync(string node) =>
        (await Client.CoreV1.ReadNodeAsync(node, cancellationToken: Cancel)).Status.Conditions.Single(c => c.Type == "Ready").Status;
}
