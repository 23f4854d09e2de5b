using Ballast.Admin.Files;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>
/// Static pods outlive the kubelet, so systemd would end them all at once, when the network is already gone. This unit runs nothing. It
/// is stopped after the daemons and before the network, and then stops what they left, etcd last: a leader can still hand over.
/// </summary>
internal static class SystemdShutdown
{
    public const string Unit = "ballast-host.service";

    private const string UnitFile = $"/etc/systemd/system/{Unit}";

    /// <summary>
    /// By default systemd stops a slice, and every container in it, as soon as the shutdown begins. The kubelet makes its slices without
    /// that default, but only a drop-in reaches those that an earlier release has made. A name that ends in a dash stands for all below.
    /// </summary>
    private static readonly string[] SliceDropIns =
    [
        "/etc/systemd/system/ballast.slice.d/ballast.conf", // An administrator may have given it a unit file.
        "/etc/systemd/system/kubepods.slice.d/ballast.conf",
        "/etc/systemd/system/kubepods-.slice.d/ballast.conf",
    ];

    public static RenderedFile[] Files(string program) =>
        [
            new(UnitFile, Render(program), AtomicFile.Public),
            .. SliceDropIns.Select(dropIn => new RenderedFile(dropIn, "[Unit]\nDefaultDependencies=no\n", AtomicFile.Public)),
        ];

    /// <summary>Stops and removes the unit, which a host of an earlier release does not have. The caller reloads systemd.</summary>
    public static void Remove()
    {
        foreach (var dropIn in SliceDropIns)
            AtomicFile.DeleteWithFolder(dropIn);
        if (!File.Exists(UnitFile))
            return;
        Systemctl.Run("stop", Unit);
        File.Delete(UnitFile);
    }

    /// <summary>The kubelet and runc reach systemd over D-Bus, so that has to outlast the pods.</summary>
    public static string Render(string program) =>
        $"""
            [Unit]
            Description=static pods and containers of Ballast
            Wants=network-online.target
            After=network-online.target remote-fs.target dbus.service

            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart=/bin/true
            ExecStop=-{SystemdUnit.Quote(program)} stop-host
            TimeoutStopSec=180

            """;
}
