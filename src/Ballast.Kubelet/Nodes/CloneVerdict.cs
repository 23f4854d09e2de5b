using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// What a kubelet does that has lost its <see cref="NodeClaim"/>. It reports no pod as stopped: those are the other machine's.
/// </summary>
internal sealed class CloneVerdict(KubeletOptions options, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly string _file = Path.Combine(options.RootFolder, DuplicateKubelet.FileName);

    /// <summary>It outlasts restarts, or the clone would take over as soon as its original reboots.</summary>
    public bool IsRecorded => File.Exists(_file);

    public async Task RecordAsync(DuplicateNodeException found, ApiClient api)
    {
        AtomicFile.Write(_file, found.Message + "\n", AtomicFile.Public);
        var annotations = new JsonObject
        {
            [DuplicateKubelet.Annotation] = DuplicateKubelet.ValueOf($"{options.NodeIP}", time.GetUtcNow()),
        };
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
        using var deadline = new CancellationTokenSource(Timeout, time);
        try
        {
            await api.Resources<V1Node>().MergePatchAsync(null, options.NodeName, patch, deadline.Token);
        }
        catch (Exception e) when (e.IsApiFailure || e is OperationCanceledException)
        {
            logger.LogWarning("Failed to tell the cluster of this clone: {Error}", e.ApiMessage);
        }
    }

    /// <summary>If a runtime fails, the kubelet's next start tries again.</summary>
    public async Task StopAllPodsAsync(RuntimeSet runtimes, CancellationToken cancel)
    {
        logger.LogError(
            "No pod runs here, because {Verdict}. To make it a new host: ballast reset. If the other is off for good: ballast rejoin",
            File.ReadAllText(_file).Trim()
        );
        foreach (var runtime in runtimes.All.Reverse())
        {
            await runtime.ReadyAsync(cancel);
            await Task.WhenAll(runtime.ListPodSandboxes().Select(sandbox => runtime.StopPodSandboxAsync(sandbox.Id, cancel)));
        }
    }
}
