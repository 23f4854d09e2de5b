using Ballast.Admin.Files;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>A daemon run as a systemd unit, so it restarts after a crash or reboot.</summary>
public sealed class SystemdUnit(Daemon daemon)
{
    /// <summary>Exists if systemd is the machine's init.</summary>
    private const string Running = "/run/systemd/system";

    /// <summary>A unit's memory is protected only as far as its slice's. It sorts first, so an administrator's drop-in wins.</summary>
    private const string SliceDropIn = "/etc/systemd/system/system.slice.d/00-ballast.conf";

    /// <summary>The unit <c>containerd</c> is Debian's or Docker's.</summary>
    private const string Containerd = "ballast-containerd";

    private const string ShutDownPods =
        "[ $(systemctl is-system-running) = stopping ] && kill -PWR $MAINPID && tail --pid=$MAINPID -f /dev/null";

    private const string RunRejoin =
        "[ \"$EXIT_STATUS\" != 1 ] || exec systemd-run --quiet --no-block --collect --unit=ballast-rejoin \"$0\" rejoin --if-moved";

    private const string UsualSocket = "/run/containerd/containerd.sock";

    /// <summary>A hard link, because add-ons mount its folder. The second one tells later whether the first is still this one's.</summary>
    private const string LinkSocket =
        "for i in $(seq 300); do [ -S $0 ] || sleep 0.1; done; mkdir -p ${1%/*}; ln -f $0 $0.linked && { [ -e $1 ] || ln $0 $1; }";

    private const string UnlinkSocket = "[ ! $1 -ef $0.linked ] || rm $1; rm -f $0 $0.linked";

    public string File => FileOf(Name);

    /// <summary>With those that the host's daemons share.</summary>
    internal IEnumerable<RenderedFile> Files =>
        [
            .. daemon.IsGuest ? [] : Shared,
            new(File, Render(), Name == "kubelet" ? AtomicFile.Secret : AtomicFile.Public, Component: daemon.Name),
        ];

    /// <summary>The units that start at boot for this daemon.</summary>
    internal string[] Enabled =>
        daemon.Requires is null
            ? [$"{Name}.service", SystemdRenewal.TimerUnit]
            : [$"{Containerd}.service", $"{Name}.service", SystemdRenewal.TimerUnit];

    private RenderedFile[] Shared =>
        [
            new(SliceDropIn, "[Slice]\nMemoryMin=256M\n", AtomicFile.Public),
            .. SystemdShutdown.Files(daemon.Command[0]),
            .. SystemdRenewal.Files(daemon.Command[0]),
        ];

    private string Name => NameOf(daemon.Name);

    /// <summary>The units of this machine's daemons.</summary>
    public static string[] Installed => System.IO.File.Exists(FileOf(Containerd)) ? ["kubelet", Containerd] : ["kubelet"];

    /// <summary>Is this the machine itself, and does systemd run on it?</summary>
    public static bool IsUsedOn(HostPaths paths) => paths.Root == "/" && Directory.Exists(Running);

    public static string NameOf(string daemon) => daemon == HostContainerd.Component ? Containerd : daemon;

    /// <summary>Writes the unit and starts it. True if it was not running.</summary>
    public bool EnsureRunning()
    {
        Write();
        var ran = Systemctl.Run("is-active", "--quiet", Name) == 0;
        Systemctl.MustRun("enable", "--quiet", "--now", Name);
        return !ran;
    }

    /// <summary>Writes the unit and restarts the daemon.</summary>
    public void Restart()
    {
        Write();
        Systemctl.MustRun("enable", "--quiet", Name);
        Systemctl.MustRun("restart", Name);
    }

    /// <summary>Starts the host's daemons as their units have them, whichever build wrote those.</summary>
    internal static void StartAll()
    {
        Systemctl.MustRun("daemon-reload");
        Systemctl.MustRun(["start", .. Installed]);
    }

    /// <summary>Stops the host's daemons until the next explicit start or reboot.</summary>
    public static void StopAll() => Systemctl.MustRun(["stop", .. Installed]);

    /// <summary>Stops the host's daemons and removes their units.</summary>
    public static void RemoveAll()
    {
        foreach (var name in Installed)
        {
            Systemctl.Run("disable", "--quiet", "--now", name);
            System.IO.File.Delete(FileOf(name));
        }
        AtomicFile.DeleteWithFolder(SliceDropIn);
        SystemdShutdown.Remove();
        SystemdRenewal.Remove();
        Systemctl.MustRun("daemon-reload");
    }

    internal static string FileOf(string unit) => $"/etc/systemd/system/{unit}.service";

    private void Write()
    {
        foreach (var file in Files)
            file.Write();
        Systemctl.MustRun("daemon-reload");
        if (!daemon.IsGuest)
            SystemdRenewal.Enable();
    }

    /// <summary>
    /// Static pods are processes of their own and outlive the kubelet: only the kubelet itself is stopped with the unit, and neither their
    /// OOM kills nor their thread counts affect it. systemd restarts a crash-looping daemon without limit, and leaves the cgroups below the
    /// unit alone. The OOM score is upstream's.
    /// </summary>
    public string Render() => daemon.Definition ?? Own();

    private string Own() =>
        $"""
            [Unit]
            Description={daemon.Name} of Ballast
            Wants=network-online.target
            Requires={HostUnit}
            After=network-online.target {HostUnit}{(daemon.Requires is null ? "" : $" {Containerd}.service")}
            StartLimitIntervalSec=0

            [Service]
            Environment={HostProcesses.Marker}=/
            EnvironmentFile=-{new HostPaths("/").DaemonEnvironment}
            ExecStart={string.Join(' ', daemon.Started.Select(Quote))}{Stopping}{Rejoin}{SocketLink}
            Restart=always
            RestartSec=1
            KillMode=process
            Delegate=yes
            OOMScoreAdjust=-999
            OOMPolicy=continue
            MemoryMin={(daemon.Name == "kubelet" ? "192M" : "64M")}
            TasksMax=infinity
            LimitNOFILE=1048576

            [Install]
            WantedBy=multi-user.target

            """;

    private string HostUnit => daemon.IsGuest ? "" : SystemdShutdown.Unit;

    /// <summary>The Node and its pods are told of the machine's shutdown, but not when only the kubelet stops.</summary>
    private string Stopping => KubeletDaemon.HasNode(daemon) ? $"\nExecStop=-/bin/sh -c {Quote(ShutDownPods)}" : "";

    /// <summary>A kubelet that cannot listen exits with 1. In a unit of its own, because <c>rejoin</c> restarts this one.</summary>
    private string Rejoin => daemon.Name == "kubelet" ? $"\nExecStopPost=-/bin/sh -c {Quote(RunRejoin)} {Quote(daemon.Command[0])}" : "";

    /// <summary>Add-ons and crictl look at the usual socket. Another containerd takes that path whenever it starts.</summary>
    private string SocketLink =>
        Name != Containerd ? "" : $"\nExecStartPost={WithSockets(LinkSocket)}\nExecStopPost={WithSockets(UnlinkSocket)}";

    private static string WithSockets(string script) => $"-/bin/sh -c {Quote(script)} {new HostContainerd(new("/")).Socket} {UsualSocket}";

    public static string Quote(string word) =>
        word.Any(c => c is ' ' or '"' or '\\' or '$' or '%' or ';') ? $"\"{string.Concat(word.Select(Escape))}\"" : word;

    private static string Escape(char c) =>
        c switch
        {
            '\\' or '"' => $"\\{c}",
            '%' or '$' => $"{c}{c}",
            _ => $"{c}",
        };
}
