using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Faults;

/// <summary>
/// A timer of the machine's systemd that undoes every fault. A drill starts it before any damage, and again and again while it lives, so a
/// fault outlasts a lost laptop by a minute at most.
/// </summary>
internal static class FaultDeadline
{
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(60);

    private const string Unit = "ballast-fault";

    public static bool IsRunning => Systemctl.Run("is-active", "--quiet", $"{Unit}.timer") == 0;

    /// <param name="undo">The program and its arguments.</param>
    public static void Renew(IEnumerable<string> undo)
    {
        if (IsRunning)
        {
            Systemctl.MustRun("restart", $"{Unit}.timer");
            return;
        }
        string[] options =
        [
            $"--unit={Unit}",
            $"--on-active={Length.TotalSeconds:0}",
            "--timer-property=AccuracySec=1",
            "--property=Restart=on-failure",
            "--property=RestartSec=5",
            // Not for ever: it starts the host's daemons, and an operator may have stopped them to recover etcd.
            "--property=StartLimitIntervalSec=1h",
            "--property=StartLimitBurst=12",
            "--collect",
        ];
        // Two requests may find it stopped at the same moment.
        if (new ProcessSpec("systemd-run", [.. options, "--", .. undo]).Run().Failure is { } failure && !IsRunning)
            throw new IOException($"no fault is injected, because nothing would undo it: {failure}");
    }

    public static void CallOff()
    {
        if (IsRunning)
            Systemctl.MustRun("stop", $"{Unit}.timer");
    }
}
