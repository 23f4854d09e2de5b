using System.Text.Json.Nodes;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Drills.Workloads;

/// <summary>Small jobs that only a working scheduler or controller manager finishes. Neither starts a container.</summary>
internal sealed class Canaries(ApiClient api, Sandbox sandbox, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);
    private readonly Dictionary<string, string> _labels = new() { ["ballast.dev/canary"] = sandbox.Prefix };
    private readonly ResourceClient<V1ReplicaSet> _sets = api.Resources<V1ReplicaSet>();
    private readonly ResourceClient<V1Pod> _pods = api.Resources<V1Pod>();
    private int _changes;
    private int _created;

    private V1PodSpec Unschedulable => Application.PodOf("localhost/none") with { NodeSelector = _labels };

    public Task CreateAsync(CancellationToken cancel) =>
        _sets.CreateAsync(
            new()
            {
                Metadata = sandbox.Metadata("canary"),
                Spec = new()
                {
                    Replicas = 0,
                    Selector = new() { MatchLabels = _labels },
                    Template = new()
                    {
                        Metadata = new() { Labels = _labels },
                        Spec = Unschedulable,
                    },
                },
            },
            cancel
        );

    /// <summary>Changes an empty ReplicaSet, and waits until its controller has observed that.</summary>
    public async Task ReconcileAsync(CancellationToken cancel)
    {
        var patch = new JsonObject { ["spec"] = new JsonObject { ["minReadySeconds"] = ++_changes } };
        var changed = (await _sets.MergePatchAsync(sandbox.Namespace, sandbox.Metadata("canary").Name, patch, cancel)).Metadata;
        do await Task.Delay(PollEvery, time, cancel);
        while (((await _sets.GetAsync(sandbox.Namespace, changed.Name, cancel)).Status?.ObservedGeneration ?? 0) < changed.Generation);
    }

    /// <summary>Creates a pod that fits no node, and waits until the scheduler has said so.</summary>
    public async Task ScheduleAsync(CancellationToken cancel)
    {
        var metadata = sandbox.Metadata($"canary-{++_created}");
        await _pods.CreateAsync(new() { Metadata = metadata, Spec = Unschedulable }, cancel);
        do await Task.Delay(PollEvery, time, cancel);
        while (
            (await _pods.GetAsync(sandbox.Namespace, metadata.Name, cancel)).Status?.Conditions?.Any(c => c.Type == "PodScheduled") != true
        );
        await _pods.DeleteAsync(sandbox.Namespace, metadata.Name, null, cancel);
    }
}
