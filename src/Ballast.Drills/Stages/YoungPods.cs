using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Drills.Stages;

/// <summary>Cuts the power of a worker of <c>up</c> while nothing that its pods' start has written is on the disk yet.</summary>
internal sealed class YoungPods(Stage stage, Host worker)
{
    private const int Count = 3;

    /// <summary>The hosts of <c>up</c> share it, so it is not on the disk that is cut.</summary>
    private const string CniResults = "/var/lib/cni/results";

    private readonly ResourceClient<V1Pod> _pods = stage.Target.Api.Resources<V1Pod>();

    public async Task CutAsync()
    {
        var cuts = new PowerCuts(stage, worker);
        await MoveApplicationAwayAsync();
        await cuts.PrepareAsync();
        var young = await StartAsync();

        var results = Directory.GetFiles(CniResults).Where(file => young.Exists(pod => Names(file, pod))).ToList();
        await cuts.CutAsync(isAllDone: false);
        // Nothing syncs them, so this is how a machine finds them.
        results.ForEach(file => File.WriteAllText(file, ""));
        await cuts.StartAsync();

        await stage.UntilAsync("the young pods run again", async cancel =>
            (await ReadAsync(young, cancel)).Zip(young).All(pod => pod.First.IsReady && ContainerOf(pod.First) != ContainerOf(pod.Second))
        );
        await CordonAsync(false, stage.Cancel);
        await stage.SettleAsync();
    }

    private static string? ContainerOf(V1Pod pod) => pod.Status.ContainerStatuses[0].ContainerID;

    private static bool Names(string result, V1Pod pod)
    {
        try
        {
            return File.ReadAllText(result).Contains(pod.Uid(), StringComparison.Ordinal);
        }
        catch (FileNotFoundException)
        {
            return false; // Another pod's, which has just ended.
        }
    }

    /// <summary>What the application suffers from the loss of a worker is the matter of <c>worker-lost</c>.</summary>
    private async Task MoveApplicationAwayAsync()
    {
        var application = stage.Target.Application!;
        stage.Repairs.Add($"uncordon {worker.Name}", () => CordonAsync(false, CancellationToken.None));
        await CordonAsync(true, stage.Cancel);
        application.Avoid([worker.Name]);
        foreach (var replica in (await application.ReadyPodsAsync(stage.Cancel)).Where(pod => pod.Spec.NodeName == worker.Name))
            await _pods.TryDeleteAsync(replica, stage.Cancel);
        await stage.UntilAsync($"the application has left {worker.Name}", cancel => application.RunsWithoutAsync([worker.Name], cancel));
    }

    private Task<V1Node> CordonAsync(bool unschedulable, CancellationToken cancel) =>
        stage
            .Target.Api.Resources<V1Node>()
            .MergePatchAsync(null, worker.Name, new V1Node { Spec = new() { Unschedulable = unschedulable } }, cancel);

    private async Task<List<V1Pod>> StartAsync()
    {
        List<V1Pod> young = [];
        var spec = stage.Target.Application!.Pod with { NodeName = worker.Name };
        for (var i = 0; i < Count; i++)
            young.Add(await _pods.CreateAsync(new() { Metadata = stage.Sandbox.Metadata($"young-{i}"), Spec = spec }, stage.Cancel));
        await stage.UntilAsync($"{Count} pods have started on {worker.Name}", async cancel =>
            (young = [.. await ReadAsync(young, cancel)]).All(pod => pod.IsReady)
        );
        return young;
    }

    private Task<V1Pod[]> ReadAsync(List<V1Pod> pods, CancellationToken cancel) =>
        Task.WhenAll(pods.Select(pod => _pods.GetAsync(pod.Namespace(), pod.Name(), cancel)));
}
