using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Hosts;

/// <summary>Runs systemctl. Its output goes to this program's standard error.</summary>
public static class Systemctl
{
    /// <exception cref="IOException">It exited with a non-zero code.</exception>
    public static void MustRun(params string[] arguments)
    {
        if (Run(arguments) is var code and not 0)
            throw new IOException($"systemctl {string.Join(' ', arguments)} exited with {code}");
    }

    /// <returns>What it prints, whatever its exit code.</returns>
    public static string Ask(params string[] arguments) => new ProcessSpec("systemctl", arguments).Run().Output.Trim();

    /// <returns>Its exit code.</returns>
    public static int Run(params string[] arguments) =>
        new ProcessSpec("systemctl", arguments) { CapturesOutput = false, Timeout = TimeSpan.FromMinutes(5) }
            .Run()
            .ExitCode;
}
