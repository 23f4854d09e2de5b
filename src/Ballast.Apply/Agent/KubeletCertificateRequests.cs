using Ballast.Admin.Certificates;
using Ballast.Admin.Setup;

namespace Ballast.Apply.Agent;

/// <inheritdoc cref="NodeAddressRecord.ChangeAsync"/>
internal sealed record RecordNodeAddresses(IReadOnlyDictionary<string, string?> Entries) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        await new NodeAddressRecord(api).ChangeAsync(Entries, cancel);
        return true;
    }
}

/// <summary>Waits until the API servers can verify every kubelet that answers.</summary>
internal sealed record VerifyKubelets : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        if (KubeletVerification.Of(await ClusterObjects.ConfigurationAsync(api, cancel), agent.Paths, api, agent.Time) is { } kubelets)
            await kubelets.RequireAsync("kubectl logs and exec fail there", agent.Steps, cancel);
        return true;
    }
}
