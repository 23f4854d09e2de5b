using System.Globalization;
using System.Text.RegularExpressions;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// Who holds the <see cref="ChangeLock"/>: <c>ballast upgrade node on cp1, process 4242 (0f1e2d3c-4026531836 123456)</c>.
/// </summary>
/// <param name="Command">The command that is changing a host.</param>
/// <param name="Host">The machine that it runs on.</param>
/// <param name="Process">Its process ID on that machine.</param>
/// <param name="Machine">The machine's boot and the PID namespace that the id belongs to.</param>
/// <param name="StartTicks">When it was started: with the id it names the process permanently.</param>
public sealed partial record ChangeHolder(string Command, string Host, int Process, string Machine, long StartTicks)
{
    /// <summary>This process.</summary>
    public static ChangeHolder Self(string command) =>
        new(command, Environment.MachineName, Environment.ProcessId, ThisMachine(), StartTicksOf(Environment.ProcessId) ?? 0);

    /// <summary>Null if the text is not in this format.</summary>
    public static ChangeHolder? Parse(string identity) =>
        Form().Match(identity) is { Success: true } match
        && int.TryParse(match.Groups["process"].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var process)
        && long.TryParse(match.Groups["ticks"].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var ticks)
            ? new(match.Groups["command"].Value, match.Groups["host"].Value, process, match.Groups["machine"].Value, ticks)
            : null;

    public string Identity => string.Create(CultureInfo.InvariantCulture, $"{this} ({Machine} {StartTicks})");

    /// <summary>Whether the process is running; null if it is on another machine.</summary>
    public bool? Runs => Machine == ThisMachine() ? StartTicksOf(Process) == StartTicks : null;

    /// <summary>The human-readable form.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Command} on {Host}, process {Process}");

    private static string ThisMachine()
    {
        var ns = File.ResolveLinkTarget("/proc/self/ns/pid", returnFinalTarget: false)!.Name;
        return $"{File.ReadAllText("/proc/sys/kernel/random/boot_id")[..8]}-{new string([.. ns.Where(char.IsAsciiDigit)])}";
    }

    /// <summary>Null if it does not run.</summary>
    private static long? StartTicksOf(int process)
    {
        try
        {
            var stat = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/stat"));
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            // An exited process lingers as a zombie until it is reaped.
            return fields[0] is "Z" or "X" ? null : long.Parse(fields[19], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return null;
        }
    }

    [GeneratedRegex(
        @"^(?<command>.+) on (?<host>\S+), process (?<process>\d+) \((?<machine>\S+) (?<ticks>\d+)\)$",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Form();
}
