using System.Globalization;
using Ballast.Admin.Hosts;
using Ballast.Testing;

namespace Ballast.Admin.Tests.Hosts;

public sealed class DaemonTests : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();

    private HostPaths Paths => new(_folder.Path);

    public async ValueTask DisposeAsync()
    {
        await new HostProcesses(Paths).KillAsync(TimeProvider.System, CancellationToken.None);
        _folder.Dispose();
    }

    /// <summary>A leftover shell would pass for the supervisor, and the next start would do nothing.</summary>
    [Fact]
    public async Task A_supervisor_that_is_stopped_while_it_starts_leaves_no_shell_behind()
    {
        // The script runs chrt first. This one stops it, and leaves its process id.
        var (chrt, stopped) = (Path.Combine(_folder.Path, "chrt"), Path.Combine(_folder.Path, "stopped"));
        var stop = $"#!/bin/sh\necho $PPID >{stopped}.new; kill $PPID; mv {stopped}.new {stopped}\n";
        await File.WriteAllTextAsync(chrt, stop, TestContext.Current.CancellationToken);
        File.SetUnixFileMode(chrt, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var kubelet = new Daemon("kubelet", ["true"]) { Variables = [("PATH", $"{_folder.Path}:/usr/bin:/bin")] };

        // Often, because a subshell loses a signal only in its first moment.
        for (var start = 0; start < 20; start++)
        {
            File.Delete(stopped);
            Assert.True(kubelet.EnsureRunning(Paths), "a shell of the last start is left");
            await Eventually.TrueAsync(() => File.Exists(stopped) && HasEnded(), "the supervisor ends");
        }

        bool HasEnded() => HostProcess.StateOf(int.Parse(File.ReadAllText(stopped), CultureInfo.InvariantCulture)) == "not running";
    }
}
