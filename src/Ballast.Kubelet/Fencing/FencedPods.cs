using Ballast.Client.Fencing;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;
using k8s.Models;

namespace Ballast.Kubelet.Fencing;

/// <param name="delivered">Completes once every pod of the API has been given to <paramref name="workers"/>.</param>
internal sealed class FencedPods(PodWorkers workers, IRuntime runtime, Task delivered, PodEnvironment environment) : IFencedPods
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

    private static readonly PodFailure Failure = new(
        "NodeFenced",
        "Pod was stopped because its node had lost the control plane, and it may run elsewhere.",
        IsDisruption: true
    );

    public IReadOnlyList<string>? OptedIn
    {
        get
        {
            if (!delivered.IsCompleted)
                return null;
            var pods = workers.Pods.Where(pod => !pod.IsStatic && !pod.IsTerminal && FencingMarks.HasOptedIn(pod));
            return [.. pods.Select(pod => pod.Uid()).Order(StringComparer.Ordinal)];
        }
    }

    public bool AreStopped(IReadOnlyList<string> pods)
    {
        // Until the runtime has answered, its empty list of sandboxes means nothing.
        if (!runtime.ReadyAsync(CancellationToken.None).IsCompletedSuccessfully)
            return false;
        return !WorkersOf(pods).Any() && !SandboxesOf(pods).Any() && !pods.Any(HasSharedVolumes);
    }

    public async Task StopAsync(IReadOnlyList<string> pods, CancellationToken cancel)
    {
        while (!AreStopped(pods))
        {
            foreach (var worker in WorkersOf(pods))
                worker.Fail(Failure, TimeSpan.Zero);
            // A worker may be in a long grace period, and a kubelet that has started without the API has no workers.
            await Task.WhenAll(SandboxesOf(pods).Select(sandbox => KillAsync(sandbox, cancel)));
            await Task.Delay(PollEvery, environment.Time, cancel);
        }
    }

    private bool HasSharedVolumes(string pod) =>
        environment.Folders.Volumes(pod, PodFolders.Csi).Length > 0 || environment.Folders.Volumes(pod, NfsVolumes.Kind).Length > 0;

    private IEnumerable<PodWorker> WorkersOf(IReadOnlyList<string> pods) => workers.Active.Where(worker => pods.Contains(worker.Pod.Uid()));

    private IEnumerable<PodSandbox> SandboxesOf(IReadOnlyList<string> pods) =>
        runtime
            .ListPodSandboxes()
            .Where(sandbox => sandbox.Config is { Static: false, Uid: var uid } && pods.Contains(uid))
            .Where(sandbox => sandbox.Ready || runtime.ListContainers(sandbox.Config.Uid).Any(c => c.State == ContainerState.Running));

    private async Task KillAsync(PodSandbox sandbox, CancellationToken cancel)
    {
        try
        {
            await runtime.StopPodSandboxAsync(sandbox.Id, cancel);
        }
        catch (RuntimeException e)
        {
            environment.Logs.CreateLogger<FencedPods>().LogWarning("Failed to stop pod {Pod}: {Error}", sandbox.Config.Name, e.Message);
        }
    }
}
