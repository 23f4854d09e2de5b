namespace Ballast.ComponentBase.Processes;

/// <summary>Finds the machine's programs, whatever installed them.</summary>
public static class InstalledPrograms
{
    /// <summary>The PATH that systemd gives a unit. A user's lacks <c>sbin</c> on Debian, and sudo's <c>/usr/local</c> on RHEL.</summary>
    public static IReadOnlyList<string> Standard { get; } = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

    /// <summary>PATH, and then the standard folders.</summary>
    public static IReadOnlyList<string> Folders => [.. OnPath.Union(Standard)];

    internal static string[] OnPath => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The program's full path, or null if the machine does not have it.</summary>
    public static string? Find(string program) => Find(program, Folders);

    public static string? Find(string program, IEnumerable<string> folders) =>
        folders.Select(folder => Path.Combine(folder, program)).FirstOrDefault(IsExecutable);

    // File.Exists is also true of a link that leads nowhere, such as one to a plugin whose package was removed.
    private static bool IsExecutable(string path) =>
        File.Exists(path)
        && (File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)) is { Exists: true } file
        && file.UnixFileMode.HasFlag(UnixFileMode.UserExecute);
}
