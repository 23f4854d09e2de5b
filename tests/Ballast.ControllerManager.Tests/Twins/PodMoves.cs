using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ControllerManager.DaemonSets;
using Ballast.ControllerManager.Pods;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.Twins;

/// <summary>
/// What schedulers and kubelets do to the pods of one namespace in one step. Pods are chosen by what they look like and not by name, so
/// both twins choose alike.
/// </summary>
/// <param name="time">Long ago, so that no Job has to wait for its backoff.</param>
internal sealed class PodMoves(Twin twin, string ns, DateTime time)
{
    private static int _addresses;

    private readonly List<V1Pod> _pods = SortedPods(twin.Objects[ns]);

    /// <summary>Sorts pods by what they look like, and equal ones by what all pods on their node look like.</summary>
    /// <remarks>
    /// A DaemonSet's status counts the oldest pod of each node. So if one of two equal pods fails, <c>numberReady</c> depends on whether
    /// that one shares its node with a terminating pod that is still ready.
    /// </remarks>
    public static List<V1Pod> SortedPods(IEnumerable<JsonObject> objects)
    {
        var pods = objects
            .Where(o => (string?)o["kind"] == "pods")
            .Select(o => (Looks: Portrait.Looks(o), Pod: KubernetesJson.Deserialize<V1Pod>(o.ToJsonString())))
            .ToList();
        var looksByNode = pods.ToLookup(p => Placement.NodeOf(p.Pod), p => p.Looks);
        var sorted = pods.OrderBy(p => p.Looks, StringComparer.Ordinal).ThenBy(p => LooksOfItsNode(p.Pod), StringComparer.Ordinal);
        return [.. sorted.Select(p => p.Pod)];

        string LooksOfItsNode(V1Pod pod) => string.Join('\n', looksByNode[Placement.NodeOf(pod)].Order(StringComparer.Ordinal));
    }

    /// <summary>Terminating pods go, and new ones start. Those with the image <c>hang</c> never become ready.</summary>
    public async Task AdvanceAsync()
    {
        foreach (var pod in _pods.Where(p => p.IsTerminating))
        {
            if (!pod.IsTerminal)
                await EndAsync(pod, 143);
            await twin.DeleteAsync(ns, $"pods/{pod.Name()}", "gracePeriodSeconds: 0");
        }
        await StartAsync();
    }

    public async Task StartAsync()
    {
        var waiting = _pods.FindAll(p => p.IsActive && p.Status.Phase == "Pending");
        // One ReplicaSet at a time: which of them a Deployment shrinks depends on whose pods it sees first.
        waiting = waiting.FindAll(p => p.GetLabel("pod-template-hash") == waiting[0].GetLabel("pod-template-hash"));
        foreach (var pod in waiting)
        {
            var binding = $"{{metadata: {{name: {pod.Name()}}}, target: {{name: {Placement.NodeOf(pod) ?? Twin.Nodes[0]}}}}}";
            await twin.CreateAsync(ns, $"pods/{pod.Name()}/binding", binding);
        }
        foreach (var pod in waiting)
        {
            var number = Interlocked.Increment(ref _addresses);
            var ip = $"10.1.{number / 250}.{number % 250 + 1}";
            await ReportAsync(pod, pod.Spec.Containers[0].Image != "hang", $"phase: Running, podIP: {ip}, podIPs: [{{ip: {ip}}}]");
        }
    }

    /// <summary>Does something to one of the running pods, if there is any.</summary>
    public Task OneAsync(int choice, Func<PodMoves, V1Pod, Task> move) =>
        _pods.FindAll(p => p.IsActive && p.Status.Phase == "Running") is { Count: > 0 } running
            ? move(this, running[choice % running.Count])
            : Task.CompletedTask;

    public Task FlipAsync(V1Pod pod) => ReportAsync(pod, !pod.IsReady, "phase: Running");

    /// <summary>Upstream's endpoints follow a pod's readiness and address, not its phase. So an unready pod loses its address.</summary>
    public Task EndAsync(V1Pod pod, int exitCode) =>
        ReportAsync(
            pod,
            false,
            $"phase: {(exitCode == 0 ? "Succeeded" : "Failed")}, containerStatuses: [{{name: app, image: app, imageID: app, ready: false, "
                + $"restartCount: 0, state: {{terminated: {{exitCode: {exitCode}, finishedAt: '{Time}'}}}}}}]"
                + (pod.IsReady ? "" : ", podIP: null, podIPs: null")
        );

    public async Task DeleteAsync(V1Pod pod)
    {
        if (pod.GetLabel("job-name") is not null)
            await ReportAsync(pod, false, "phase: Running"); // the backoff counts from here
        await twin.DeleteAsync(ns, $"pods/{pod.Name()}", "{}");
    }

    public Task LeaveNodeAsync(V1Pod pod) => twin.LabelNodeAsync(pod.Spec.NodeName, ns, "unwanted");

    private string Time => KubernetesTime.Format(time);

    private Task ReportAsync(V1Pod pod, bool isReady, string fields) =>
        twin.PatchAsync(
            ns,
            $"pods/{pod.Name()}/status",
            $"status: {{{fields}, conditions: [{{type: Ready, status: '{isReady}', lastTransitionTime: '{Time}'}}]}}"
        );
}
