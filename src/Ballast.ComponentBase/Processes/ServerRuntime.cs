using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.Processes;

/// <summary>
/// How .NET's settings for an API server differ from the other components'. The runtime takes them only from the environment, and only
/// at its start.
/// </summary>
public static class ServerRuntime
{
    /// <summary>Hot methods are optimized once no method has been called for the first time for so many milliseconds.</summary>
    public const string TieringDelay = "DOTNET_TC_CallCountingDelayMs";

    /// <summary>A group is left alone if the user has set any of it.</summary>
    private static readonly (string Name, int Value)[][] Groups =
    [
        // With thousands of connections, it pauses far less if the collector may raise its budget by how much survives.
        [("DOTNET_GCgen0size", 12 << 20), ("DOTNET_GCGen0MaxBudget", 64 << 20)],
        // While all nodes reconnect, the precompiled code is good enough.
        [(TieringDelay, 2000)],
    ];

    /// <summary>Replaces this process with the same command and those settings. Returns if it has them already.</summary>
    public static void RestartWithSettings()
    {
        var missing = Groups.Where(group => group.All(setting => Environment.GetEnvironmentVariable(setting.Name) is null)).ToList();
        if (missing.Count == 0 || !OperatingSystem.IsLinux() || Environment.ProcessPath is not { } program)
            return;
        // If one of these fails, the process only keeps the usual settings.
        if (missing.SelectMany(group => group).All(setting => Libc.SetVariable(setting.Name, $"{setting.Value:x}", 1) == 0))
            _ = Libc.Execute(program, [.. File.ReadAllText("/proc/self/cmdline")[..^1].Split('\0'), null]);
    }
}
