using Ballast.Admin.Setup;

namespace Ballast.Admin.Phases;

/// <summary>Labels the node as a control plane; its kubelet registered the taint.</summary>
internal sealed class MarkControlPlanePhase : IPhase
{
    public string Name => "mark-control-plane";

    public string Title => "Mark the node as a control plane";

    public IEnumerable<string> Writes(PhaseContext context) => [$"labels of Node {context.Host.Name}"];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        await ClusterObjects.MarkControlPlaneAsync(context.Admin, context.Host.Name, context.Timeout, context.Time, cancel);
        return context.Host.Name;
    }
}
