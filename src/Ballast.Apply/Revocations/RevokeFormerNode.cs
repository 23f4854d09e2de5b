using Ballast.Apply.Agent;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Revocations;

/// <summary>After <c>kubectl delete node</c>, only its certificates are left of a node.</summary>
internal sealed record RevokeFormerNode(string Name) : Request<bool>
{
    /// <summary>The names that have a valid certificate. None with an external CA, whose certificates are not revoked unasked.</summary>
    public static async Task<IEnumerable<string>> CertifiedAsync(HostAgent agent, ApiClient api, CancellationToken cancel)
    {
        if (!File.Exists(agent.Paths.Pki("ca.key")) || await ListRecordedCertificates.FindAsync(api, cancel) is not { } recorded)
            return [];
        var revoked = AddRevocations.FolderOf(agent).Read();
        return from one in recorded
            where one.User.StartsWith(RevocationTarget.NodePrefix, StringComparison.Ordinal)
            where one.NotAfter > agent.Time.GetUtcNow() && !revoked.Covers(one)
            select one.User[RevocationTarget.NodePrefix.Length..];
    }

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        if (await api.Resources<V1Node>().FindAsync(null, Name, cancel) is not null)
            throw new Admin.ClusterException($"{Name} has registered again, so it keeps its certificates");
        await AddRevocations.OfNodeAsync(agent, api, Name, cancel);
        return true;
    }
}
