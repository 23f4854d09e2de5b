using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Prerequisites;

/// <summary>An installation that is broken off leaves a database that needs repair, or a kernel that does not boot.</summary>
internal static class Uninterrupted
{
    /// <summary>The shell holds the output until the end, because a write to a reader that has died would kill the program.</summary>
    private static string Script => EmbeddedScript.Read(typeof(Uninterrupted), "uninterrupted.sh");

    /// <summary>The same command, out of reach of Ctrl+C, of this process's death, and of what logind does when a session ends.</summary>
    /// <param name="afterwards">A command of plain words that follows it, whatever its outcome.</param>
    public static ProcessSpec Of(ProcessSpec command, string[] afterwards, Installation machine)
    {
        string[] scope =
            Directory.Exists("/run/systemd/system") && machine.Find("systemd-run") is { } run
                ? [run, "--scope", "--quiet", "--collect"]
                : [];
        return command with
        {
            Program = "setsid",
            Arguments = ["--wait", .. scope, "sh", "-fc", Script, "sh", command.Program, .. command.Arguments],
            Environment = variables =>
            {
                command.Environment?.Invoke(variables);
                variables["BALLAST_AFTERWARDS"] = string.Join(' ', afterwards);
            },
        };
    }
}
