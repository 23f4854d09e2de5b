using Ballast.Admin.Hosts;

namespace Ballast.Admin.Phases;

/// <summary>
/// What a witness has beside its member. With <c>admin.conf</c> it takes the change lock, and follows upgrades and new CAs. That gives it
/// no more rights than its access to etcd does.
/// </summary>
internal sealed class WitnessPhase : IPhase
{
    public string Name => "witness";

    public string Title => "Write admin.conf, and the manifest that keeps this member from leading";

    public IEnumerable<string> Writes(PhaseContext context) =>
        [context.Paths.Kubeconfig("admin.conf"), context.Paths.Manifest(EtcdHostRole.WitnessComponent)];

    public Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        context.Files.Witness(context.Neighbours?.First ?? context.Paths);
        return Task.FromResult("");
    }
}
