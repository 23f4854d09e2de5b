using Ballast.Admin.Files;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>
/// Debian's <c>etcd-server</c> deletes <c>/var/lib/etcd</c> when it is purged, and kubeadm's layout has the member's data there. A hook of
/// dpkg makes that one line of the package's script depend on the hook's own file. It is a hook because each upgrade brings a new script.
/// </summary>
internal static class EtcdPurgeGuard
{
    private const string Folder = "etc/dpkg/dpkg.cfg.d";

    /// <summary>Does nothing on a machine without dpkg, or for a host below a root folder.</summary>
    public static void Write(HostPaths paths)
    {
        if (IsUsedOn(paths))
            Render(paths).Write();
    }

    public static bool IsUsedOn(HostPaths paths) => Directory.Exists(Path.Combine(paths.Root, Folder));

    public static RenderedFile Render(HostPaths paths)
    {
        var file = FileOn(paths);
        var script = Path.Combine(paths.Root, "var/lib/dpkg/info/etcd-server.postrm");
        return new(
            file,
            $"""
            # Written by ballast: purging etcd-server must not delete the data of this host's member. ballast reset removes this file.
            pre-invoke=sed -i -E 's#^([[:space:]]*)(rm .*/var/lib/etcd)#\1[ -e {file} ] || \2#' {script} 2>/dev/null || true

            """,
            AtomicFile.Public
        );
    }

    public static void Remove(HostPaths paths)
    {
        if (File.Exists(FileOn(paths)))
            File.Delete(FileOn(paths));
    }

    private static string FileOn(HostPaths paths) => Path.Combine(paths.Root, Folder, "ballast-etcd");
}
