using System.Net;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;
using Grpc.Core;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// Rolls a host's static pods to new manifests, one component at a time: etcd, kube-apiserver, kube-controller-manager, kube-scheduler,
/// backup-controller, the host's load balancer. A component's peers must be healthy before it is replaced, and it must be healthy
/// afterwards. An API server is drained by its own shutdown delay. The first failure stops it; a rerun resumes: a component that has been
/// started since its manifest was written, and is healthy, is skipped.
/// </summary>
/// <param name="host">A control plane, or a host with an etcd member.</param>
/// <param name="scope">The cluster around it.</param>
internal sealed class HostRollout(Host host, RolloutScope scope, TimeProvider time)
{
    /// <summary>How long one component may take to be healthy again.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>Any load balancer has found a server ready by then.</summary>
    private static readonly TimeSpan UntilBalanced = TimeSpan.FromSeconds(3);

    /// <summary>This many restarts since the manifest was written are blamed on the manifest.</summary>
    private const int RestartsOfABrokenOne = 3;

    private readonly ApiServerDrain _apiServer = new(host, time);

    /// <summary>The components to look at, in rollout order.</summary>
    public IReadOnlyList<string> Only { get; init; } = HostRenderer.Components;

    /// <summary>
    /// Gets the old manifests, for <see cref="PutBackAsync"/>. Null for a rollout that only goes forward, as in a rotation.
    /// </summary>
    public ChangeJournal? Journal { get; init; }

    /// <param name="manifest">The new manifest of a component, given the current one.</param>
    /// <param name="cancel">Stops it after the component that is in progress.</param>
    /// <returns>The components that were restarted.</returns>
    /// <exception cref="ClusterException">The peers are unhealthy, or a component did not come back.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(Func<string, string, string> manifest, CancellationToken cancel)
    {
        var taken = new List<string>();
        foreach (var component in Only.Where(c => File.Exists(host.Paths.Manifest(c))))
        {
            cancel.ThrowIfCancellationRequested();
            var current = await File.ReadAllTextAsync(host.Paths.Manifest(component), cancel);
            var wanted = manifest(component, current);
            var well = await IsWellAsync(component, cancel);
            if (current == wanted && well)
                continue;
            var isDrained = false;
            if (current != wanted)
            {
                await UntilAsync($"{component}@{host.Name} is not touched", token => OthersProblemAsync(component, token), cancel);
                isDrained = component == "etcd" && await DrainApiServerAsync(cancel);
                if (Journal is null)
                    AtomicFile.Write(host.Paths.Manifest(component), wanted, AtomicFile.Secret);
                else
                    Journal.Write(host.Paths.Manifest(component), wanted, AtomicFile.Secret, isWorking: well);
            }
            await BackAsync(component, isDrained, cancel);
            taken.Add(component);
        }
        return taken;
    }

    /// <summary>The components whose manifest is not the one that was kept, in rollout order.</summary>
    public IReadOnlyList<string> Changed => [.. Only.Where(component => FormerManifest(component) is not null)];

    /// <summary>
    /// Gives all that have <see cref="Changed"/> their old manifests back, one at a time, and waits until each is healthy.
    /// </summary>
    /// <returns>The components that were rolled back.</returns>
    /// <exception cref="ClusterException">
    /// One did not come back with its old manifest either, and all have theirs; or etcd keeps its new one, for the quorum's sake.
    /// </exception>
    public async Task<IReadOnlyList<string>> PutBackAsync(CancellationToken cancel)
    {
        List<string> changed = [.. Changed.Reverse()];
        ClusterException? first = null;
        foreach (var component in changed)
        {
            var isDrained =
                component == "etcd" && await LostPeerAsync(cancel) is null && await _apiServer.TryStopAsync(scope.ApiServers, cancel);
            // Asked again, because a drain takes seconds.
            if (component == "etcd" && await LostPeerAsync(cancel) is { } lost)
                throw new ClusterException($"etcd keeps its new manifest, because without {lost.Called} a restart would cost the quorum");
            AtomicFile.Write(host.Paths.Manifest(component), FormerManifest(component)!, AtomicFile.Secret);
            try
            {
                if (first is null)
                    await BackAsync(component, isDrained, cancel);
            }
            catch (ClusterException failed)
            {
                first = failed;
            }
        }
        if (first is not null)
            throw first;
        return changed;
    }

    private string? FormerManifest(string component) => Journal?.FormerTextOf(host.Paths.Manifest(component));

    /// <summary>Load balancers reset the connections of an API server that is without etcd for as long as a restart takes.</summary>
    private async Task<bool> DrainApiServerAsync(CancellationToken cancel)
    {
        var isDrained = await _apiServer.TryStopAsync(scope.ApiServers, cancel);
        // That may have taken seconds.
        await UntilAsync($"etcd@{host.Name} is not touched", token => EtcdProblemAsync(m => m.Name != host.Name, token), cancel);
        return isDrained;
    }

    /// <summary>An unhealthy member, if the quorum now depends on this host's. Another machine's death is one reason for an undo.</summary>
    private async Task<MemberStatus?> LostPeerAsync(CancellationToken cancel)
    {
        try
        {
            using var etcd = scope.Etcd();
            var voters = (await new EtcdMembership(etcd, time).ListAsync(cancel)).Where(m => !m.Learner).ToList();
            var isNeeded = voters.Exists(m => m.Name == host.Name && m.Healthy) && voters.Count(m => m.Healthy) - 1 <= voters.Count / 2;
            return isNeeded ? voters.Find(m => !m.Healthy) : null;
        }
        catch (Exception unavailable) when (IsUnavailable(unavailable, cancel))
        {
            return null; // The new manifest may be why no member answers.
        }
    }

    private async Task BackAsync(string component, bool isApiServerDrained, CancellationToken cancel)
    {
        var written = Written(component);
        await UntilAsync(
            $"{component}@{host.Name} did not come back",
            async token =>
            {
                ThrowIfCrashLooping(component, written);
                if (!RunsSince(component, written))
                    return "it has not started with its new manifest yet";
                return await ProblemAsync(component, token);
            },
            cancel
        );
        if (isApiServerDrained)
            await _apiServer.BackAsync(cancel);
        if (isApiServerDrained || component == "kube-apiserver")
            await Task.Delay(UntilBalanced, time, cancel);
    }

    private async Task<bool> IsWellAsync(string component, CancellationToken cancel)
    {
        try
        {
            return RunsSince(component, Written(component)) && await ProblemAsync(component, cancel) is null;
        }
        catch (Exception unavailable) when (IsUnavailable(unavailable, cancel))
        {
            return false;
        }
    }

    /// <summary>Fails fast on a crash-looping component.</summary>
    private void ThrowIfCrashLooping(string component, DateTime written)
    {
        var log = PodLog.Find(host, component, written);
        if (log is null || log.Restarts < RestartsOfABrokenOne)
            return;
        var words = log.LastWords() is { Length: > 0 } last ? last : "it logs nothing";
        throw new ClusterException($"{component}@{host.Name} keeps crashing: {words}") { Hint = Hint };
    }

    private DateTime Written(string component) => File.GetLastWriteTimeUtc(host.Paths.Manifest(component));

    private string Hint => $"check {scope.Look}; then run the same command again to continue";

    private bool RunsSince(string component, DateTime written) =>
        new HostProcesses(host.Paths).List().Where(p => p.Component == component).ToList() is [var only] && only.StartedAt() >= written;

    /// <summary>The problem with the component's peers; null if one instance can safely go down.</summary>
    private async Task<string?> OthersProblemAsync(string component, CancellationToken cancel)
    {
        if (component == "etcd")
        {
            // Every restart brings in the installed etcd, also one that is meant for new certificates.
            await new MemberUpgrade(scope.Etcd, host, time).PendingAsync(cancel);
            return await EtcdProblemAsync(m => m.Name != host.Name, cancel);
        }
        foreach (var other in component == "kube-apiserver" ? scope.ApiServers.Where(a => !a.Equals(host.Address)) : [])
        {
            if (await ReadyzProblemAsync(other, cancel) is { } problem)
                return $"kube-apiserver at {other}: {problem}";
        }
        return null;
    }

    private async Task<string?> ProblemAsync(string component, CancellationToken cancel) =>
        component switch
        {
            "etcd" => await EtcdProblemAsync(_ => true, cancel),
            EtcdHostRole.WitnessComponent => null,
            "kube-apiserver" => await ReadyzProblemAsync(host.Address, cancel),
            HostBalancer.Component or HostProxy.Component => await PodProblemAsync(component, cancel),
            _ => await PodProblemAsync(component, cancel) ?? await LeaseProblemAsync(component, cancel),
        };

    private async Task<string?> EtcdProblemAsync(Func<MemberStatus, bool> which, CancellationToken cancel)
    {
        using var etcd = scope.Etcd();
        return MemberStatus.Problem(await new EtcdMembership(etcd, time).ListAsync(cancel), which);
    }

    private async Task<string?> ReadyzProblemAsync(IPAddress address, CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(scope.CaFile);
        var readyz = new Uri($"https://{new IPEndPoint(address, ApiServerPort.On(host.Paths))}/readyz");
        return await Readyz.ProblemAsync(http, readyz, cancel);
    }

    private async Task<string?> PodProblemAsync(string component, CancellationToken cancel)
    {
        using var client = Admin();
        var pod = await client.Resources<V1Pod>().FindAsync("kube-system", $"{component}-{host.Name}", cancel);
        // The kubelet reports whole seconds.
        return
            pod?.Status?.ContainerStatuses is [{ State.Running.StartedAt: { } started }]
            && started >= Written(component).AddSeconds(-1)
            && pod.IsReady
            ? null
            : "its pod is not Ready";
    }

    private async Task<string?> LeaseProblemAsync(string component, CancellationToken cancel)
    {
        using var client = Admin();
        var lease = await client.Resources<V1Lease>().FindAsync("kube-system", component, cancel);
        return string.IsNullOrEmpty(lease?.Spec?.HolderIdentity) ? $"nobody holds the lease {component}" : null;
    }

    private ApiClient Admin() => ClientFactory.Create(scope.Kubeconfig, "ballast");

    private static bool IsUnavailable(Exception e, CancellationToken cancel) =>
        e.IsApiFailureOrDeadline(cancel) || (e is EtcdException or RpcException && !cancel.IsCancellationRequested);

    private async Task UntilAsync(string otherwise, Func<CancellationToken, Task<string?>> findProblem, CancellationToken cancel)
    {
        var problem = await new Poll(PollEvery, Timeout, time).UntilHealthyAsync(CheckAsync, cancel);
        if (problem is not null)
            throw new ClusterException($"{otherwise}: {problem}") { Hint = Hint };

        async Task<string?> CheckAsync()
        {
            try
            {
                return await findProblem(cancel);
            }
            catch (Exception failure) when (IsUnavailable(failure, cancel))
            {
                return failure.ApiMessage;
            }
        }
    }
}
