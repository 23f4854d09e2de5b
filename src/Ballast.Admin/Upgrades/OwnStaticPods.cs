using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup.Rendering;

namespace Ballast.Admin.Upgrades;

/// <summary>The builds called v0.1.0 ran a user's static pods as processes of the host, so their images may not exist.</summary>
internal static class OwnStaticPods
{
    private const string RanThemAsProcesses = "v0.1.0";

    /// <summary>Null if an upgrade changes nothing for them.</summary>
    public static string? Warning(string host, HostPaths paths)
    {
        var balancer = paths.Manifest(HostBalancer.Component);
        if (!File.Exists(balancer) || ManifestDifference.VersionOf(ManifestDifference.Read(balancer)) != RanThemAsProcesses)
            return null;
        var own = Directory
            .GetFiles(paths.Manifests)
            .Except(HostRenderer.Components.Select(paths.Manifest))
            .Select(Path.GetFileName)
            .Where(name => name is not ['.', ..])
            .Order(StringComparer.Ordinal)
            .ToList();
        return own.Count == 0
            ? null
            : $"{host}: your own static pods become containers, and start only if their images can be pulled or are loaded: "
                + string.Join(", ", own);
    }
}
