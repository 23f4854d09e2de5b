using System.Globalization;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Testing;

namespace Ballast.Admin.Tests.Hosts;

public sealed class DaemonTests : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();

    private HostPaths Paths => new(_folder.Path);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await new HostProcesses(Paths).KillAsync(TimeProvider.System, CancellationToken.None);
        _folder.Dispose();
    }

    [Fact]
    public async Task A_supervisor_outlasts_a_time_without_process_ids()
    {
        var group = new Cgroup($"/ballast-test-{Guid.NewGuid():N}");
        Assert.SkipUnless(Environment.IsPrivilegedProcess && Directory.Exists(new Cgroup("/").FolderOf("pids")), "needs a pids cgroup");
        var processes = new HostProcesses(Paths);
        new Daemon("kubelet", ["tail", "-f", "/dev/null"]).EnsureRunning(Paths);
        await Eventually.TrueAsync(() => Runs("tail") == 1 && Runs("sleep") == 1, "the daemon and the renewal run");
        try
        {
            group.Limit(new(CpuRequest: 1000) { Pids = 0 });
            foreach (var process in processes.List())
                await File.WriteAllTextAsync(Path.Combine(group.FolderOf("pids"), "cgroup.procs"), $"{process.Id}", Cancel);
            processes.List().Where(p => p.Command() is ["tail" or "sleep", ..]).ToList().ForEach(p => Libc.Kill(p.Id, 9));
            await Eventually.TrueAsync(
                () => File.ReadAllText(Paths.DaemonLog("kubelet")).Contains("fork", StringComparison.Ordinal),
                "it cannot fork"
            );

            group.Limit(new(CpuRequest: 1000) { Pids = 100 });

            await Eventually.TrueAsync(() => Runs("tail") == 1 && Runs("sleep") == 1, "both run again");
        }
        finally
        {
            await processes.KillAsync(TimeProvider.System, CancellationToken.None);
            await Eventually.TrueAsync(() => File.ReadAllText(Path.Combine(group.FolderOf("pids"), "cgroup.procs")) == "", "it is empty");
            group.Remove();
        }

        int Runs(string program) => processes.List().Count(p => p.Command() is [var name, ..] && name == program);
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
