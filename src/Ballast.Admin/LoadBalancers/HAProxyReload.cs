using System.Globalization;
using Ballast.Admin.Hosts;

namespace Ballast.Admin.LoadBalancers;

/// <summary>Reloads HAProxy's configuration and CA: new processes take over the sockets, and no client is rejected.</summary>
public static class HAProxyReload
{
    /// <summary>Does nothing if HAProxy is not running.</summary>
    public static void Signal(HostPaths paths)
    {
        if (
            File.Exists(paths.HAProxyPid)
            && int.TryParse(File.ReadAllText(paths.HAProxyPid).TrimEnd(), NumberStyles.None, CultureInfo.InvariantCulture, out var master)
        )
            new HostProcesses(paths).Reload(HostBalancer.Component, master);
    }
}
