using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase;

namespace Ballast.Admin.Upgrades;

/// <summary>A host and its desired state after an upgrade.</summary>
/// <param name="Spec">Looks at the host each time, because an upgrade changes it.</param>
/// <param name="Daemon">The kubelet, or the load balancer.</param>
/// <param name="IsNode">False if it has no Node object, so there is nothing to drain.</param>
internal sealed record HostTarget(Host Host, Func<HostSpec> Spec, Daemon Daemon, bool IsNode)
{
    /// <summary>What the kubelet will report. It follows the API servers without a restart.</summary>
    public string KubeletVersion { get; init; } = KubernetesVersion.Unstated.GitVersion;

    public TurnOptions Turn { get; init; } = new();

    /// <summary>Every component, including unchanged ones.</summary>
    /// <param name="versions">The running versions by host and component, where the files do not record them.</param>
    public IReadOnlyList<ComponentChange> Plan(IReadOnlyDictionary<(string Host, string Component), string> versions)
    {
        var spec = Spec();
        return [.. spec.Components.Select(component => StaticPod(spec, component, versions)), DaemonChange(versions)];
    }

    /// <param name="running">The daemon's command now; empty if it does not run.</param>
    public static IReadOnlyList<HostChange> ChangesOf(Daemon daemon, IReadOnlyList<string> running) =>
        running switch
        {
            [] => [new(ChangeKind.Setting, "it is not running") { Component = daemon.Name }],
            [var program, ..] when program != daemon.Command[0] =>
            [
                new(ChangeKind.Program, $"program {program} → {daemon.Command[0]}") { Component = daemon.Name },
            ],
            // A load balancer discovers its backends; those on its command line are only seeds.
            _ when daemon.Name == "kubelet" && !running.SequenceEqual(daemon.Command) =>
            [
                new(ChangeKind.Setting, "flags") { Component = daemon.Name },
            ],
            _ => [],
        };

    /// <summary>The command of the daemon that runs; empty if it does not.</summary>
    public IReadOnlyList<string> Running =>
        new HostProcesses(Host.Paths).List().Where(p => p.Component == Daemon.Name).MinBy(p => p.StartTicks)?.Command() ?? [];

    private ComponentChange StaticPod(HostSpec spec, string component, IReadOnlyDictionary<(string, string), string> versions)
    {
        var current = spec.State.Manifests[component];
        var wanted = new HostRenderer(spec).Manifest(component);
        // The image of etcd names no version: the host's own program runs.
        var known = versions.GetValueOrDefault((Host.Name, component), "");
        return new(
            Host.Name,
            component,
            component == "etcd" ? known : ManifestDifference.VersionOf(ManifestDifference.Parse(current)),
            component == "etcd" ? known : ManifestDifference.VersionOf(ManifestDifference.Parse(wanted.Text)),
            [.. HostDifference.Of(wanted, spec.State).Where(change => change.Remedy == Remedy.Upgrade)]
        );
    }

    private ComponentChange DaemonChange(IReadOnlyDictionary<(string, string), string> versions)
    {
        // An upstream program in place of ours has its version from Debian.
        var target =
            Daemon.Name == "kubelet" ? KubeletVersion
            : Daemon.Command is [_, HostBalancer.Component, ..] ? BallastVersion.Text
            : "";
        var changes = ChangesOf(Daemon, Running);
        var current = versions.GetValueOrDefault((Host.Name, Daemon.Name), changes.Count == 0 ? target : "");
        return new(Host.Name, Daemon.Name, current, target, changes);
    }
}
