using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.Memory;

/// <summary>
/// Components collect their young generation every 12 MiB. A server with thousands of connections pauses far less if the collector may
/// raise that by how much survives. The runtime takes such a range only from the environment, and only at its start.
/// </summary>
public static class Gen0Budget
{
    private const string Least = "DOTNET_GCgen0size";
    private const string Most = "DOTNET_GCGen0MaxBudget";

    /// <summary>Replaces this process with the same command, in which the budget can grow. Returns if the user has set one.</summary>
    public static void RestartWithRange()
    {
        if (
            !OperatingSystem.IsLinux()
            || Environment.ProcessPath is not { } program
            || (Environment.GetEnvironmentVariable(Least) ?? Environment.GetEnvironmentVariable(Most)) is not null
        )
            return;
        // If one of these fails, the process only keeps the small budget.
        if (Libc.SetVariable(Least, $"{12 << 20:x}", 1) == 0 && Libc.SetVariable(Most, $"{64 << 20:x}", 1) == 0)
            _ = Libc.Execute(program, [.. File.ReadAllText("/proc/self/cmdline")[..^1].Split('\0'), null]);
    }
}
