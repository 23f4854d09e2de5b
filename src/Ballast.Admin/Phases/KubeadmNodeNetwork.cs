using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Phases;

/// <summary>
/// The network of a node that joined with upstream's kubeadm. Its kubelet cannot run a static pod that is a process, so kube-proxy is a
/// daemon of the machine. It also writes the CNI configuration, which elsewhere is the work of Ballast's containerd.
/// </summary>
/// <param name="paths">The node's files.</param>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class KubeadmNodeNetwork(HostPaths paths, string program, ISteps steps, TimeProvider time)
{
    private const string NodeUser = "system:node:";
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    private string Kubeconfig => paths.Kubeconfig("kubelet.conf");

    private string CniFolder => Path.Combine(paths.Root, "etc/cni/net.d");

    private string CniState => Path.Combine(paths.Root, "run/ballast/cni");

    private bool IsInstalled => File.Exists(Proxy([]).FileOn(paths));

    /// <summary>Safe to run again: kube-proxy is restarted only if its program or its flags have changed.</summary>
    /// <returns>The name of the node, which is Ready.</returns>
    /// <exception cref="ClusterException">It is no such node, or it did not become Ready in time.</exception>
    public Task<string> InstallAsync(TimeSpan timeout, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            RefuseOtherHosts();
            using var api = ClientFactory.Create(Kubeconfig, "ballast");
            var cluster = await ClusterObjects.ConfigurationAsync(api, cancel);
            if (cluster.ProxyDisabled)
                throw new ClusterException("this cluster has proxy.disabled set: its nodes get their network from add-ons");
            var poll = new Poll(PollEvery, timeout, time);
            Host host = null!;
            await steps.RunAsync(
                "Find this node",
                async token => $"{(host = await FindHostAsync(api, cluster, poll, token)).Name}, {host.Address}",
                cancel
            );
            await steps.RunAsync("Start kube-proxy", token => StartAsync(cluster, host, poll, token), cancel);
            // With another plugin, that is up to its pods.
            if (!cluster.PodNetworkDisabled)
                await steps.RunAsync("Wait for the node", token => ReadyAsync(api, host, poll, token), cancel);
            return host.Name;
        });

    /// <returns>False if there was nothing to remove.</returns>
    /// <exception cref="ClusterException">The rules cannot be removed.</exception>
    public async Task<bool> UninstallAsync(CancellationToken cancel)
    {
        if (!IsInstalled)
            return false;
        RequireRoot();
        var daemon = Proxy([]);
        await daemon.StopAsync(paths, time, cancel);
        CleanUp();
        // Last, so that a second run finishes what the first could not.
        daemon.Remove(paths);
        return true;
    }

    private void CleanUp()
    {
        if (HostProxy.RemoveRules(program) is { } refusal)
            throw new ClusterException(refusal);
        foreach (var link in Directory.Exists(CniFolder) ? Directory.GetFiles(CniFolder, $"{BridgeNetwork.FileName}*") : [])
            File.Delete(link);
        foreach (var file in new[] { paths.ProxyState, paths.ProbeState, paths.WireGuardState }.Where(File.Exists))
            File.Delete(file);
        if (Directory.Exists(CniState))
            Directory.Delete(CniState, recursive: true);
    }

    private void RefuseOtherHosts()
    {
        if (HostOwnership.IsBallasts(paths))
            throw new ClusterException("this host was set up by ballast init or join, which also set up its network", 2);
        if (!File.Exists(Kubeconfig))
            throw new ClusterException($"this machine has not joined a cluster: {Kubeconfig} is missing")
            {
                Hint = "run kubeadm join first, or ballast join, which needs nothing more",
            };
        RequireRoot();
    }

    private static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
            throw new ClusterException("only root can change a node's network");
    }

    /// <summary><c>kubeadm join</c> may return before the kubelet has registered.</summary>
    private async Task<Host> FindHostAsync(ApiClient api, ClusterConfiguration cluster, Poll poll, CancellationToken cancel)
    {
        var user = (await api.Resources<V1SelfSubjectReview>().CreateAsync(new() { Metadata = new() }, cancel)).Status.UserInfo.Username;
        if (!user.StartsWith(NodeUser, StringComparison.Ordinal))
            throw new ClusterException($"{Kubeconfig} is for {user}, which is not a node");
        var name = user[NodeUser.Length..];
        do
        {
            var node = await api.Resources<V1Node>().FindAsync(null, name, cancel);
            var addresses =
                from entry in node?.Status?.Addresses ?? []
                where entry.Type is "InternalIP" or "ExternalIP"
                orderby entry.Type != "InternalIP"
                select IPAddress.TryParse(entry.Address, out var address) ? address : null;
            if (addresses.FirstOrDefault(address => address?.AddressFamily == cluster.DnsAddress.AddressFamily) is { } own)
                return new(name, own, paths);
        } while (await poll.NextAsync(cancel));
        throw new ClusterException(
            $"the node {name} was not registered {poll.Within} with an address in the family of {cluster.DnsAddress}"
        )
        {
            Hint = "journalctl -u kubelet",
        };
    }

    private async Task<string> StartAsync(ClusterConfiguration cluster, Host host, Poll poll, CancellationToken cancel)
    {
        if (!IsInstalled && await ListeningPort.AnswersAsync(host.Address, HostProxy.HealthPort, cancel))
            throw new ClusterException($"another kube-proxy runs here: port {HostProxy.HealthPort} is in use")
            {
                Hint = "keep its DaemonSet off this node, or go on using it in place of this command",
            };
        await new MachinePackages(steps.Warn).EnsureAsync(
            [.. MachinePackages.ForProxy, .. cluster.WireGuard > WireGuardStage.Off ? MachinePackages.ForWireGuard : []],
            cancel
        );
        string[] cni = cluster.PodNetworkDisabled ? [] : [$"--cni-conf-dir={CniFolder}", $"--cni-state-dir={CniState}"];
        var daemon = Proxy([.. HostProxy.Pod(cluster, host, hasBalancer: false).Command, .. cni]);
        if (IsInstalled && !daemon.Runs(paths))
            await daemon.RestartAsync(paths, time, cancel);
        else
            daemon.EnsureRunning(paths);

        using var http = new HttpTransport().CreateClient(TimeSpan.FromSeconds(2));
        var readyz = new Uri($"http://{new IPEndPoint(host.Address, HostProxy.HealthPort)}/readyz");
        var watch = new DaemonWatch(paths, daemon.Name, time);
        return await watch.GuardAsync(token => poll.UntilAsync(() => Readyz.AnswersAsync(http, readyz, token), token), cancel)
            ? ""
            : throw new ClusterException($"kube-proxy was not ready {poll.Within}") { Hint = $"see its log: {paths.LogHint(daemon.Name)}" };
    }

    private static async Task<string> ReadyAsync(ApiClient api, Host host, Poll poll, CancellationToken cancel)
    {
        while (await api.Resources<V1Node>().GetAsync(null, host.Name, cancel) is { IsReady: false } node)
        {
            if (await poll.NextAsync(cancel))
                continue;
            var why = string.IsNullOrEmpty(node.Spec.PodCIDR)
                ? "it has no spec.podCIDR"
                : node.Status.Conditions?.FirstOrDefault(condition => condition.Type == "Ready")?.Message;
            throw new ClusterException($"the node {host.Name} was not Ready {poll.Within}: {why}") { Hint = "journalctl -u kubelet" };
        }
        return "";
    }

    private Daemon Proxy(IEnumerable<string> arguments) => new(HostProxy.Component, [program, .. arguments]) { IsGuest = true };
}
