using System.Globalization;
using Ballast.Admin.Hosts;

namespace Ballast.Admin.Manifests;

/// <summary>All API servers of a cluster listen on one port, so a control plane's own manifest tells that of the others.</summary>
public static class ApiServerPort
{
    public const int Default = 6443;

    /// <summary>The default where there is no manifest, or a broken one: the commands that ask must go on to say so.</summary>
    public static int On(HostPaths host)
    {
        try
        {
            var flag = ManifestDifference.FlagOf(ManifestDifference.Read(host.Manifest("kube-apiserver")), "secure-port");
            return ushort.TryParse(flag, CultureInfo.InvariantCulture, out var port) ? port : Default;
        }
        catch (Exception unreadable) when (unreadable is IOException or ClusterException)
        {
            return Default;
        }
    }
}
