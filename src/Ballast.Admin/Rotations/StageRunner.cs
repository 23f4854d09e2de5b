using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.HostSets;

namespace Ballast.Admin.Rotations;

/// <summary>Takes hosts through a stage. False if it stopped partway, as requested.</summary>
internal delegate Task<bool> StageWork(RotationStage stage, IReadOnlyList<ManagedHost> hosts, CancellationToken cancel);

/// <summary>Takes the reachable hosts through their next stage, once all others have done the one before, and records it.</summary>
internal sealed class StageRunner(IHostSet hostSet, RotationRecord record)
{
    /// <summary>
    /// How long a request waits out a stall of the API. Repeating the whole run is no substitute: if a stage was recorded and the response
    /// was lost, it would begin the next stage.
    /// </summary>
    public static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(30);

    /// <summary>Whether a run goes on after its first stage.</summary>
    public bool AllStages { get; init; }

    public RotationStage Last { get; init; } = RotationStage.DropOld;

    /// <summary>The step at which the work stops partway, if it does.</summary>
    public string? Until { get; init; }

    /// <param name="id">Names the rotation.</param>
    /// <param name="cancel">Stops it; a later run continues from there.</param>
    public async Task<RotationOutcome> RunAsync(string id, StageWork work, CancellationToken cancel)
    {
        for (RotationStage? done = null; ; )
        {
            var progress = await record.ProgressAsync(id, cancel);
            var nodes = progress.Hosts.Where(node => hostSet.Hosts.Any(h => h.Host.Name == node.Name)).ToList();
            if (nodes.Count == 0)
                throw new ClusterException($"{hostSet.Hosts[0].Host.Name} is not a node of the cluster")
                {
                    Hint = "start its kubelet, which registers it",
                };
            var outcome = new RotationOutcome(nodes, done, progress);
            if (outcome.Next is not { } stage || stage > Last || outcome.WaitedFor.Count > 0 || (done is not null && !AllStages))
                return outcome;
            // Progress is not recorded for hosts that are not nodes. Repeating the stage is harmless.
            var due = hostSet.Hosts.Where(h => nodes.Find(node => node.Name == h.Host.Name) is not { } node || node.Next == stage).ToList();
            if (!await work(stage, due, cancel))
                return outcome with { StoppedAfter = Until };
            foreach (var node in nodes.Where(node => node.Next == stage))
                await record.RecordAsync(id, node.Name, stage, cancel);
            done = stage;
        }
    }
}
