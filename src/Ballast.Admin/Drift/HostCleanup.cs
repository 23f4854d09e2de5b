using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Drift;

/// <summary>Ends a host's change: keeps its new patches for later upgrades, and deletes what nothing uses any more.</summary>
/// <param name="copied">The paths of the files that the cluster's file still brings.</param>
public sealed class HostCleanup(HostSpec wanted, IReadOnlyCollection<string> copied)
{
    private readonly HostPaths _paths = wanted.Host.Paths;
    private readonly CopiedFiles _copies = new(wanted.Host.Paths);
    private readonly InstalledBuilds _builds = new(wanted.Host.Paths);

    private bool HasOtherPatches => wanted.Patches?.AreKeptOn(_paths) == false;

    /// <summary>BGP outlasts its key in the file, until it is pruned.</summary>
    private IReadOnlyList<string> UnusedCopies =>
        _copies.Except([.. copied, .. wanted.Cluster.Bgp?.Peers.Select(peer => peer.PasswordFile).OfType<string>() ?? []]);

    private IEnumerable<string> UnusedProxyConfigurations =>
        Directory.Exists(_paths.Settings) && wanted.State.Manifests.GetValueOrDefault(HostProxy.Component) is { } manifest
            ? Directory
                .GetFiles(_paths.Settings, HostPaths.ProxyConfigs)
                .Except(new HostRenderer(wanted).InputsOf(HostProxy.Component).Select(file => file.Path))
                .Where(file => !manifest.Contains(file, StringComparison.Ordinal))
            : [];

    public IEnumerable<HostChange> Plan()
    {
        if (HasOtherPatches)
            yield return new(ChangeKind.Patches, "keep the new patches for later upgrades");
        foreach (var file in UnusedCopies.Concat(UnusedProxyConfigurations))
            yield return new(
                ChangeKind.UnusedFile,
                _copies.IsEdited(file) ? $"leave {file} in force, since it has been edited" : $"delete {file}",
                file
            );
        foreach (var build in _builds.Unused(wanted.Program!))
            yield return new(ChangeKind.UnusedBuild, $"delete {build}", build);
    }

    public void Run()
    {
        using var held = HostLock.Take(_paths);
        // First: a patch that is off the list of copies counts as the administrator's.
        if (HasOtherPatches)
            wanted.Patches!.KeepOn(_paths);
        foreach (var file in UnusedCopies)
            _copies.Remove(file);
        foreach (var file in UnusedProxyConfigurations)
            AtomicFile.Delete(file);
        foreach (var build in _builds.Unused(wanted.Program!))
            InstalledBuilds.Remove(build);
    }
}
