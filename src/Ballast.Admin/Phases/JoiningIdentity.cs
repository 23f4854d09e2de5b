using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Pki;
using Ballast.Admin.Tokens;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Phases;

/// <summary>Whether a host may join under its name: two kubelets with one name would fight over the Node and run each pod twice.</summary>
/// <param name="host">The host that joins.</param>
/// <param name="settings">Its own settings.</param>
/// <param name="steps">Is warned of what the user has chosen to ignore.</param>
internal sealed class JoiningIdentity(Host host, HostConfiguration settings, ISteps steps)
{
    private const string Check = "NodeName";

    private string Credentials => host.Paths.Kubeconfig(host.Paths.IsWitness ? "admin.conf" : "kubelet.conf");

    /// <summary>A host as an earlier run has left it; null if there was none, or it has not come as far as the kubelet.</summary>
    public static Host? EarlierOn(HostPaths paths) =>
        File.Exists(paths.KubeletFlags) && File.Exists(paths.KubeletConfig) && HostIdentity.Name(paths) is not null
            ? HostIdentity.Read(paths)
            : null;

    /// <param name="api">May get nodes.</param>
    /// <param name="cluster">What discovery has found.</param>
    /// <exception cref="ClusterException">The name is another machine's, or the host's files are another node's.</exception>
    public async Task CheckAsync(ApiClient api, ClusterInfo cluster, CancellationToken cancel)
    {
        RefuseOtherCredentials(cluster);
        if (await api.Resources<V1Node>().FindAsync(null, host.Name, cancel) is not { IsReady: true } node)
            return;
        var addresses = (node.Status.Addresses ?? []).Where(a => a.Type == "InternalIP").Select(a => a.Address).ToList();
        if (await IsThisMachineAsync(addresses, cancel))
            return;
        var sentence = $"[{Check}] the cluster has a Ready node named {host.Name} already, at {string.Join(", ", addresses)}";
        if (!settings.IgnorePreflightErrors.Any(e => e == "all" || e.Equals(Check, StringComparison.OrdinalIgnoreCase)))
            throw new ClusterException(sentence)
            {
                Hint = $"choose another name with --node-name; or, if that machine is gone for good: kubectl delete node {host.Name}",
            };
        steps.Warn(sentence);
    }

    /// <summary>A Node stays Ready for 50 s after its machine was reinstalled or got another address.</summary>
    private async Task<bool> IsThisMachineAsync(List<string> addresses, CancellationToken cancel)
    {
        if (addresses.Contains(host.Address.ToString()))
            return true;
        if (EarlierOn(host.Paths) is not { } earlier)
            return false;
        // A cloned disk has the node's files too, but then the original still answers.
        return !await new CloneCheck(earlier).IsCloneAsync(cancel);
    }

    /// <summary>A cluster that was made anew has the endpoint of the old one, but not its CA.</summary>
    private void RefuseOtherCredentials(ClusterInfo cluster)
    {
        if (!File.Exists(Credentials))
            return;
        if (EmbeddedCredentials.Read(Credentials) is { } kept && !PemText.Blocks(kept.CaPem).Intersect(PemText.Blocks(cluster.CaPem)).Any())
            throw new ClusterException($"{Credentials} belongs to another cluster: it does not trust the CA of {cluster.Server}")
            {
                Hint = $"take this host out of that one first: {ResetAdvice.For(host.Paths)}",
            };
        if (HostIdentity.Name(host.Paths) is { } name && name != host.Name)
            throw new ClusterException($"this host has joined as {name}, so it cannot join as {host.Name}", 2)
            {
                Hint = $"add --node-name {name}; or take it out first: {ResetAdvice.For(host.Paths)}",
            };
    }
}
