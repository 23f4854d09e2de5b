using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Runtimes.Processes;
using k8s.Models;

namespace Ballast.Kubelet.Runtimes;

/// <summary>
/// The runtime of the static pods and the one of all others; they may be the same. Of the static pods, the process runtime takes only
/// Ballast's own.
/// </summary>
internal sealed class RuntimeSet(IRuntime staticPods, IRuntime ordinaryPods) : IAsyncDisposable
{
    /// <summary>What the Node names as its runtime.</summary>
    public IRuntime Ordinary => ordinaryPods;

    public IRuntime StaticPods => staticPods;

    public IEnumerable<IRuntime> All => staticPods == ordinaryPods ? [staticPods] : [staticPods, ordinaryPods];

    /// <summary>The one that runs real containers; null if none does.</summary>
    public CriRuntime? Containers => All.OfType<CriRuntime>().FirstOrDefault();

    public IRuntime For(V1Pod pod) => pod.IsStatic && (staticPods as ProcessRuntime)?.Takes(pod) != false ? staticPods : ordinaryPods;

    public async ValueTask DisposeAsync()
    {
        foreach (var runtime in All)
            await runtime.DisposeAsync();
    }
}
