using System.Runtime.InteropServices;
using System.Text;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Microsoft.Win32.SafeHandles;

namespace Ballast.Kubelet.Containerd;

/// <summary>
/// Pulls images for a containerd that has no route to any registry. <c>ctr</c> downloads them itself and hands them over on the socket, so
/// it can run in another network namespace.
/// </summary>
/// <remarks>A registry client of our own would have to read <c>hosts.toml</c> exactly as containerd does.</remarks>
/// <param name="connection">The connection to containerd.</param>
/// <param name="netns">The path of the namespace.</param>
/// <param name="hostRoot">The folder that has the host's <c>etc</c>.</param>
internal sealed class NamespacedPulls(CriConnection connection, string netns, string hostRoot)
{
    private const int LongestLine = 4000; // The terminal's input limit.
    private const int O_RDWR = 2;
    private const int O_NOCTTY = 0x100;
    private const int O_CLOEXEC = 0x80000;

    private static readonly TimeSpan LongestPull = TimeSpan.FromHours(2);

    /// <exception cref="RuntimeException">It cannot be pulled.</exception>
    public async Task PullAsync(string reference, RegistryCredentials? credentials, CancellationToken cancel)
    {
        // Everybody on the machine can read a command line, so ctr is left to ask for the password.
        var input = "/dev/null";
        using var terminal = credentials is null ? null : Type(credentials.Password, out input);
        string[] user = credentials is null ? [] : [$"--user={credentials.UserName}"];
        var version = await connection.Runtime.VersionAsync(new(), cancellationToken: cancel).Answer(cancel);
        // Since version 2, ctr leaves the download to containerd unless it is told otherwise.
        string[] local = version.RuntimeVersion.TrimStart('v').StartsWith("1.", StringComparison.Ordinal) ? [] : ["--local"];
        string[] options =
        [
            $"--hosts-dir={Path.Join(hostRoot, ContainerdSettings.MachineFolder, ContainerdSettings.Registries)}",
            $"--snapshotter={await new ContainerdClient(connection).SnapshotterAsync(cancel)}",
        ];
        string[] inNamespace = ["-c", """exec "$@" <"$0" >/dev/null""", input, "nsenter", $"--net={netns}"];
        string[] ctr = ["ctr", "--address", connection.Socket, "--namespace", ContainerdClient.Namespace, "images", "pull"];
        var pull = new ProcessSpec("sh", [.. inNamespace, .. ctr, .. local, .. options, .. user, "--", ImageName.Qualify(reference)])
        {
            Timeout = LongestPull,
        };
        try
        {
            if ((await pull.RunAsync(cancel)).Failure is { } failure)
                throw new RuntimeException(failure.Split("ctr: ", 2)[^1]);
        }
        catch (ProcessException e)
        {
            throw new RuntimeException(e.TimedOut ? $"the pull did not finish within {LongestPull.TotalHours} hours" : e.Message, e);
        }
    }

    /// <summary>Opens a terminal into which a password has been typed.</summary>
    private static SafeFileHandle Type(string password, out string path)
    {
        // The only passwords of several lines are keys in JSON, where a space does as well.
        var line = Encoding.UTF8.GetBytes(string.Concat(password.Select(c => char.IsControl(c) ? ' ' : c)) + "\n");
        if (line.Length > LongestLine)
            throw new RuntimeException($"the password of the pull secret is longer than {LongestLine} bytes");
        var descriptor = Libc.OpenTerminal(O_RDWR | O_NOCTTY | O_CLOEXEC);
        var terminal = new SafeFileHandle(descriptor, ownsHandle: true);
        var name = new byte[64];
        if (
            descriptor < 0
            || Libc.UnlockTerminal(descriptor) != 0
            || Libc.TerminalName(descriptor, name, name.Length) != 0
            || Libc.Write(descriptor, line, line.Length) < 0
        )
        {
            using (terminal)
                throw new RuntimeException($"cannot open a terminal for ctr: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        path = Encoding.ASCII.GetString(name).TrimEnd('\0');
        return terminal;
    }
}
