using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.Admin.SelfRepair;

/// <summary>
/// Restarts the host's own containerd after its package was upgraded, as the package does for the distribution's service. The old daemon
/// would start the new shim for every pod, and 1.7 cannot talk to that of 2.x. Containers keep running. It runs in the host's kubelet.
/// </summary>
public sealed class ContainerdKeeper
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly HostProcesses _processes;
    private readonly InstalledContainerd _installed;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // Stamps of the installed files: at the last look, and when nothing was left to do.
    private string? _seen;
    private string? _settled;
    private string? _said;

    internal ContainerdKeeper(HostPaths paths, IReadOnlyList<string> programFolders, TimeProvider time, ILogger logger)
    {
        _processes = new HostProcesses(paths);
        _installed = new InstalledContainerd(programFolders);
        _time = time;
        _logger = logger;
    }

    /// <summary>Null in a process that no host's daemon has started. Nothing might start containerd again there.</summary>
    public static ContainerdKeeper? OfThisHost(ComponentContext context) =>
        Environment.GetEnvironmentVariable(HostProcesses.Marker) is { Length: > 0 } root
            ? new(new(root), InstalledPrograms.Folders, context.Time, context.Logs.CreateLogger<ContainerdKeeper>())
            : null;

    /// <summary>Runs until it is cancelled. What fails is logged once, and tried again.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Ticker.NextAsync(Interval, _time, cancel);
            try
            {
                await RoundAsync(cancel);
            }
            catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
            {
                SayOnce(failed.Message);
            }
        }
    }

    internal async Task RoundAsync(CancellationToken cancel)
    {
        var files = _installed.Stamp;
        var areAtRest = files == _seen;
        _seen = files;
        if (areAtRest && files != _settled && await FollowAsync(files, cancel))
            _settled = files;
    }

    /// <returns>False if these files need another look.</returns>
    private async Task<bool> FollowAsync(string files, CancellationToken cancel)
    {
        // Whatever starts from now on is what is installed.
        if (FindDaemon() is not { } daemon)
            return true;
        // The kernel keeps a running program, also after its file was replaced.
        var running = await InstalledContainerd.VersionOfAsync($"/proc/{daemon.Id}/exe", "--version", cancel);
        var installed = await _installed.VersionAsync(cancel);
        if (running is null || running == installed)
            return true;
        if (installed is not null && MinorOf(installed) < MinorOf(running))
        {
            SayOnce($"{installed} is older than {running}, and may end the pods that run: drain the node and reboot it");
            return true;
        }
        if (await _installed.ObstacleAsync(daemon.Command().Skip(1), cancel) is { } obstacle)
        {
            SayOnce(obstacle);
            return false;
        }
        if (_installed.Stamp != files)
            return false;
        _logger.LogInformation("Restarting containerd {Running}, because {Installed} is installed", running, installed);
        await StopAsync(daemon, cancel);
        return true;
    }

    private static Version MinorOf(Version version) => new(version.Major, version.Minor);

    /// <summary>A child that has forked and not yet run its own program looks like its parent.</summary>
    private HostProcess? FindDaemon() =>
        _processes
            .List()
            .Where(process => process.Component == HostContainerd.Component && process.Command() is [_, "--config", _])
            .MinBy(process => process.StartTicks);

    /// <summary>Its unit, or its script, starts the new one.</summary>
    private async Task StopAsync(HostProcess daemon, CancellationToken cancel)
    {
        Signal(Libc.SIGTERM);
        if (!await new Poll(TimeSpan.FromMilliseconds(200), Grace, _time).UntilAsync(() => !Runs(), cancel))
            Signal(Libc.SIGKILL);

        bool Runs() => FindDaemon() is { } now && (now.Id, now.StartTicks) == (daemon.Id, daemon.StartTicks);

        void Signal(int signal)
        {
            if (Runs())
                _ = Libc.Kill(daemon.Id, signal);
        }
    }

    private void SayOnce(string reason)
    {
        if (reason != _said)
            _logger.LogWarning("containerd is not restarted for its new package: {Reason}", reason);
        _said = reason;
    }
}
