using Ballast.Admin.EtcdQuorum;

namespace Ballast.Admin.Phases;

/// <summary>The manifest of the first etcd member, or of one of several that bootstrap together.</summary>
internal sealed class EtcdPhase : IPhase
{
    public string Name => "etcd";

    public string Title => "Write the manifest of etcd";

    public IReadOnlyList<IPhase> Subphases => [new Subphase("local", Title, Writes, (context, cancel) => RunAsync(context, cancel))];

    public IEnumerable<string> Writes(PhaseContext context) =>
        !context.HasEtcd ? [] : [context.Paths.Manifest("etcd"), context.Paths.EtcdData + "/"];

    public Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        if (!context.HasEtcd)
            return Task.FromResult("etcd is external");
        context.Files.Etcd([.. (context.Neighbours?.EtcdHosts ?? [context.Host]).Select(h => (h.Name, ClusterEtcd.PeerUrlOf(h)))]);
        return Task.FromResult("");
    }
}
