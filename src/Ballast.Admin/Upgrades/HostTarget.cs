using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.ComponentBase;

namespace Ballast.Admin.Upgrades;

/// <summary>A host and its desired state after an upgrade.</summary>
/// <param name="Manifests">Its static pod manifests.</param>
/// <param name="Daemon">The kubelet, or the load balancer.</param>
/// <param name="IsNode">False if it has no Node object, so there is nothing to drain.</param>
internal sealed record HostTarget(Host Host, UpgradedManifests Manifests, Daemon Daemon, bool IsNode)
{
    /// <summary>What the kubelet will report. It follows the API servers without a restart.</summary>
    public string KubeletVersion { get; init; } = KubernetesVersion.Unstated.GitVersion;

    /// <summary>False leaves the pods running on their nodes.</summary>
    public bool Drains { get; init; } = true;

    /// <summary>Every component, including unchanged ones.</summary>
    /// <param name="versions">The running versions by host and component, where the files do not record them.</param>
    public IReadOnlyList<ComponentChange> Plan(IReadOnlyDictionary<(string Host, string Component), string> versions) =>
        [
            .. HostRollout.Components.Where(c => File.Exists(Host.Paths.Manifest(c))).Select(c => StaticPod(c, versions)),
            DaemonChange(versions),
        ];

    /// <summary>The command of the daemon that runs; empty if it does not.</summary>
    public IReadOnlyList<string> Running =>
        new HostProcesses(Host.Paths).List().Where(p => p.Component == Daemon.Name).MinBy(p => p.StartTicks)?.Command() ?? [];

    private ComponentChange StaticPod(string component, IReadOnlyDictionary<(string, string), string> versions)
    {
        var current = File.ReadAllText(Host.Paths.Manifest(component));
        var wanted = Manifests.Of(component, current);
        // The image of etcd names no version: the host's own program runs.
        var known = versions.GetValueOrDefault((Host.Name, component), "");
        return new(
            Host.Name,
            component,
            component == "etcd" ? known : ManifestDifference.VersionOf(ManifestDifference.Parse(current)),
            component == "etcd" ? known : ManifestDifference.VersionOf(ManifestDifference.Parse(wanted)),
            ManifestDifference.Of(current, wanted, Running is [var program, ..] ? program : null)
        );
    }

    private ComponentChange DaemonChange(IReadOnlyDictionary<(string, string), string> versions)
    {
        // An upstream program in place of ours has its version from Debian.
        var target =
            Daemon.Name == "kubelet" ? KubeletVersion
            : Daemon.Command is [_, HostBalancer.Component, ..] ? BallastVersion.Text
            : "";
        string[] changes = Running switch
        {
            [] => ["it is not running"],
            [var program, ..] when program != Daemon.Command[0] => [$"program {program} → {Daemon.Command[0]}"],
            // A load balancer discovers its backends; those on its command line are only seeds.
            var running when Daemon.Name == "kubelet" && !running.SequenceEqual(Daemon.Command) => ["flags"],
            _ => [],
        };
        var current = versions.GetValueOrDefault((Host.Name, Daemon.Name), changes.Length == 0 ? target : "");
        return new(Host.Name, Daemon.Name, current, target, changes);
    }
}
