using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;

namespace Ballast.Admin.Upgrades;

/// <summary>etcd's part of an upgrade. Its version is in no manifest: the operator installs it, and a restart brings it in.</summary>
internal sealed class EtcdUpgrade(RolloutScope scope, ISteps steps, TimeProvider time)
{
    /// <summary>The versions that members would move to, by host.</summary>
    /// <exception cref="ClusterException">A host has an etcd that its member must not run.</exception>
    public async Task<IReadOnlyDictionary<string, string>> CheckAsync(IEnumerable<Host> hosts, CancellationToken cancel)
    {
        var pending = new Dictionary<string, string>();
        foreach (var host in hosts)
        {
            if (await new MemberUpgrade(scope.Etcd, host, time).PendingAsync(cancel) is { } version)
                pending[host.Name] = version;
        }
        return pending;
    }

    /// <summary>The plan, with the installed versions of etcd as targets.</summary>
    public async Task<List<ComponentChange>> PlanAsync(IEnumerable<Host> hosts, IEnumerable<ComponentChange> plan, CancellationToken cancel)
    {
        var pending = await CheckAsync(hosts, cancel);
        return
        [
            .. plan.Select(c =>
                c.Component == "etcd" && pending.TryGetValue(c.Host, out var version)
                    ? c with
                    {
                        Target = version,
                        Differences =
                        [
                            new(ChangeKind.EtcdVersion, $"version {c.Current} → {version}", version) { Component = "etcd" },
                            .. c.Differences,
                        ],
                    }
                    : c
            ),
        ];
    }

    /// <summary>Runs after the host's manifests are changed, since the new version may lack a flag that the old manifest has.</summary>
    /// <returns>False if there was nothing to do.</returns>
    public async Task<bool> RunAsync(Host host, CancellationToken cancel)
    {
        var member = new MemberUpgrade(scope.Etcd, host, time);
        if (await member.PendingAsync(cancel) is not { } version)
            return false;
        await steps.RunAsync($"Restart the etcd of {host.Name} as {version}", member.RunAsync, cancel);
        return true;
    }
}
