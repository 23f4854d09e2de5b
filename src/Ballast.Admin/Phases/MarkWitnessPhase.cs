using Ballast.Admin.Setup;
using Ballast.Client;

namespace Ballast.Admin.Phases;

/// <summary>Tells the cluster that this host's member is a witness, and not a control plane that has lost its Node.</summary>
internal sealed class MarkWitnessPhase : IPhase
{
    public string Name => "mark-witness";

    public string Title => "Mark the member as a witness";

    public IEnumerable<string> Writes(PhaseContext context) => [$"ConfigMap kube-system/witness-{context.Host.Name}"];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        // While hosts are set up together, admin.conf has no role yet.
        using var first = context.Neighbours is { } others
            ? ClientFactory.Create(others.First.Kubeconfig("super-admin.conf"), "ballast", context.Fence)
            : null;
        await Witnesses.RecordAsync(first ?? context.Admin, context.Host, cancel);
        return context.Host.Name;
    }
}
