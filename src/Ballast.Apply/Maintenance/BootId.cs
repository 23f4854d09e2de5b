using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Maintenance;

/// <summary>Tells one boot of a machine from the next, and ends one.</summary>
internal static class BootId
{
    /// <summary>The start of process 1 tells two boots of a container apart, too.</summary>
    private const string Current = """$(cat /proc/sys/kernel/random/boot_id)/$(cut -d' ' -f22 /proc/1/stat)""";

    /// <summary>In a moment, so that the answer still gets out.</summary>
    public static ProcessSpec Reboot { get; } =
        new("systemd-run", "--on-active=1", "--timer-property=AccuracySec=100ms", "systemctl", "reboot");

    /// <returns>Null while the machine shuts down.</returns>
    /// <exception cref="IOException">It does not answer.</exception>
    public static async Task<string?> ReadAsync(IHost host, CancellationToken cancel)
    {
        const string Script = $"""[ "$(systemctl is-system-running)" = stopping ] || echo {Current}""";
        var result = await host.RunAsync(new("sh", "-ec", Script) { Timeout = TimeSpan.FromSeconds(30) }, cancel);
        return result.ExitCode != 0 ? throw new IOException($"{host.Name} does not tell when it has booted")
            : result.Output.Trim() is [_, ..] boot ? boot
            : null;
    }

    /// <summary>Reboots the machine, unless that boot has ended already. So it is safe to repeat.</summary>
    /// <returns>Why it cannot be rebooted; null if it can.</returns>
    public static async Task<string?> EndAsync(IHost host, string boot, CancellationToken cancel)
    {
        try
        {
            // Not in a moment, or nobody would hear that an inhibitor has refused it.
            var result = await host.RunAsync(new("sh", "-ec", $"""[ "$0" != "{Current}" ] || exec systemctl reboot""", boot), cancel);
            return result.Failure is { } failure && await ReadAsync(host, cancel) == boot ? failure : null;
        }
        catch (IOException)
        {
            return null; // The shutdown was faster than the answer. If not, the wait for the next boot says so.
        }
    }
}
