using Ballast.Admin.Files;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>
/// A systemd timer that renews, twice a day, the certificates of this machine that are past two thirds of their lifetime. It does nothing
/// on a host without a CA key: such a host's kubelet renews its own by a request to the cluster.
/// </summary>
internal static class SystemdRenewal
{
    public const string TimerUnit = $"{Name}.timer";

    private const string Name = "ballast-certs-renew";
    private const string Service = $"/etc/systemd/system/{Name}.service";
    private const string Timer = $"/etc/systemd/system/{Name}.timer";

    public static RenderedFile[] Files(string program) =>
        [new(Service, RenderService(program), AtomicFile.Public), new(Timer, RenderTimer(), AtomicFile.Public)];

    /// <summary>Starts the timer and enables it at boot.</summary>
    public static void Enable() => Systemctl.MustRun("enable", "--quiet", "--now", TimerUnit);

    /// <summary>Removes the units. The caller reloads systemd.</summary>
    public static void Remove()
    {
        Systemctl.Run("disable", "--quiet", "--now", TimerUnit);
        File.Delete(Timer);
        File.Delete(Service);
    }

    public static string RenderService(string program) =>
        $"""
            [Unit]
            Description=Renewal of the control plane's certificates
            ConditionPathExists=|/etc/kubernetes/pki/ca.key
            ConditionPathExists=|/etc/kubernetes/pki/etcd/ca.key

            [Service]
            Type=oneshot
            ExecStart={SystemdUnit.Quote(program)} certs renew all --due --root-dir /

            """;

    /// <summary>Missed runs are caught up after boot, and a random delay staggers the hosts.</summary>
    public static string RenderTimer() =>
        """
            [Unit]
            Description=Renewal of the control plane's certificates, twice a day

            [Timer]
            OnCalendar=00/12:00
            RandomizedDelaySec=1h
            Persistent=true

            [Install]
            WantedBy=timers.target

            """;
}
