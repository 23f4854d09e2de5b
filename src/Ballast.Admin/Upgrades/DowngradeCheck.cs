using Ballast.Client;
using Ballast.ComponentBase;

namespace Ballast.Admin.Upgrades;

/// <summary>Before a cluster goes back, names the objects that use something new. An API server of the newer version knows them.</summary>
internal sealed class DowngradeCheck(string kubeconfig, ISteps steps)
{
    private const int MostNamed = 50;

    /// <returns>How many objects there are; 0 also if no API server is newer than <paramref name="wanted"/>.</returns>
    /// <exception cref="ClusterException">None of the newer API servers answers.</exception>
    public async Task<int> WarnAsync(VersionSkew skew, KubernetesVersion wanted, CancellationToken cancel)
    {
        var newer = skew.Servers.Where(server => server.Minor > wanted.Minor).ToList();
        if (newer.Count == 0)
            return 0;
        var uses = await AskAsync(newer, wanted, cancel);
        foreach (var use in uses.Take(MostNamed))
            steps.Warn(
                $"{use.Resource} {(use.Namespace.Length > 0 ? use.Namespace + "/" : "")}{use.Name} uses {use.Uses}, which {wanted} lacks"
            );
        if (uses.Count > MostNamed)
            steps.Warn($"so do {uses.Count - MostNamed} more; to see all: kubectl get --raw '/{PathOf(wanted)}'");
        return uses.Count;
    }

    private static string PathOf(KubernetesVersion wanted) => $"debug/downgrade?to={wanted}";

    private async Task<IReadOnlyList<Use>> AskAsync(List<ComponentVersion> servers, KubernetesVersion wanted, CancellationToken cancel)
    {
        var failure = "no address is known";
        foreach (var server in servers.Where(server => server.Endpoint is not null))
        {
            using var api = ClientFactory.CreateDirect(kubeconfig, server.Endpoint!, "ballast");
            try
            {
                return (await api.GetAsync<Report>(PathOf(wanted), cancel)).Items;
            }
            catch (Exception e) when (e.IsApiFailure)
            {
                failure = $"{server.Host}: {e.ApiMessage}";
            }
        }
        throw new ClusterException($"no API server can say which objects use what Kubernetes {wanted} lacks: {failure}")
        {
            Hint = "to go back without knowing, add --force",
        };
    }

    internal sealed record Report(IReadOnlyList<Use> Items);

    internal sealed record Use(string Resource, string Namespace, string Name, string Uses);
}
