using System.Diagnostics;
using Ballast.Admin;
using Ballast.ComponentBase.Processes;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>
/// Runs a program where it reaches nothing, in namespaces that have no name and end with it:
/// <code>
/// network    only its own loopback interface
/// processes  it sees no others, and all that it has started die with it
/// mounts     an empty /run: none of the machine's daemons' sockets, and none of the records of up
/// </code>
/// </summary>
/// <remarks>The kernel isolates, and not a setting, because that covers every way in which an object can name a host.</remarks>
internal sealed class Isolation
{
    /// <summary>The working folder may itself be below /run. The shell stays, as the first process, to reap orphans.</summary>
    private static string Inside => EmbeddedScript.Read(typeof(Isolation), "inside-isolation.sh");

    /// <summary>If the command was killed, nobody else removes the folder.</summary>
    private static string Outside => EmbeddedScript.Read(typeof(Isolation), "outside-isolation.sh");

    private static readonly string[] Programs = ["unshare", "setsid", "mount", "ip"];
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private readonly string _folder;
    private readonly string[] _unshare;

    private Isolation(string folder, bool mapsUser)
    {
        _folder = folder;
        _unshare = [.. mapsUser ? ["--map-root-user"] : Array.Empty<string>(), "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
    }

    /// <summary>Identifies the network namespace of this process.</summary>
    public static string OwnNetwork => new FileInfo("/proc/self/ns/net").LinkTarget ?? "";

    /// <summary>Tries it out, before any secret is fetched.</summary>
    /// <param name="folder">Where the program will work.</param>
    /// <exception cref="ClusterException">This machine does not allow it.</exception>
    public static async Task<Isolation> ForAsync(string folder, CancellationToken cancel)
    {
        var refusal = Programs.FirstOrDefault(program => InstalledPrograms.Find(program) is null) is { } missing
            ? $"the program {missing} is missing"
            : null;
        foreach (
            var mapsUser in refusal is not null ? []
            : Environment.IsPrivilegedProcess ? [false, true]
            : new[] { true }
        )
        {
            var isolation = new Isolation(folder, mapsUser);
            if ((refusal = (await isolation.Spec("unshare", isolation.Arguments(["true"])).RunAsync(cancel)).Failure) is null)
                return isolation;
        }
        throw new ClusterException($"the copy cannot be cut off from the network here, so nothing was restored: {refusal}")
        {
            Hint = "run it as root, on a machine or in a privileged container that has util-linux and iproute2",
        };
    }

    /// <summary>The isolated process does not take its caller's word for it.</summary>
    /// <exception cref="ClusterException">This process has a network.</exception>
    public static void Require(string? outerNetwork)
    {
        // The first line has the columns' titles.
        if (outerNetwork is null || outerNetwork == OwnNetwork || File.ReadLines("/proc/self/net/route").Skip(1).Any())
            throw new ClusterException("this process is not cut off from the network, so nothing was restored");
    }

    /// <summary>The program writes to this process's output. The end of its standard input tells it to stop.</summary>
    /// <returns>Its exit code. None of its processes is left, also after a cancellation.</returns>
    public async Task<int> RunAsync(IReadOnlyList<string> command, CancellationToken cancel)
    {
        // In a new session, so that Ctrl-C reaches only the command.
        var spec = Spec("setsid", ["sh", "-c", Outside, "sh", "unshare", .. Arguments(command)]);
        using var process = (spec with { CapturesOutput = false }).Start();
        try
        {
            await process.WaitForExitAsync(cancel);
            return process.ExitCode;
        }
        finally
        {
            await StopAsync(process);
        }
    }

    private static async Task StopAsync(Process process)
    {
        process.StandardInput.Close();
        if (!process.WaitForExit(StopTimeout))
            process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync(CancellationToken.None);
    }

    private string[] Arguments(IReadOnlyList<string> command) => [.. _unshare, "sh", "-c", Inside, "sh", .. command];

    /// <summary>A user's PATH lacks the folders of root's programs, and temporary files belong into the private folder.</summary>
    private ProcessSpec Spec(string program, string[] arguments) =>
        new(program, arguments)
        {
            WorkingDirectory = _folder,
            Environment = variables =>
            {
                variables["PATH"] = $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:/sbin";
                variables["TMPDIR"] = _folder;
            },
        };
}
