using System.Globalization;
using Ballast.Admin.Hosts;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Faults;

/// <summary>
/// Stands in for <c>/dev/watchdog</c> on a host that shares its machine: it cuts that host's power when the deadline passes that the
/// kubelet keeps in a file. The kubelet starts it, and <c>node pause</c> spares it, as a hang spares the hardware.
/// </summary>
/// <param name="root">The host's root folder.</param>
public sealed class HostWatchdog(string root, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    private readonly string _folder = Path.Combine(root, "run/ballast/fencing");

    /// <summary>Returns when it has ended the host, or the host's folder is gone.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "pid"), $"{Environment.ProcessId}", cancel);
        while (!HasExpired())
        {
            if (!Directory.Exists(_folder))
                return;
            await Task.Delay(PollEvery, time, cancel);
        }
        Console.Error.WriteLine("The watchdog has expired: cutting the host's power");
        var processes = new HostProcesses(new(root));
        // Unplugging starts a program, which may take a while, and the pods must not write meanwhile.
        processes.Pause();
        try
        {
            if (ClusterOf(root) is { Exists: true } cluster)
                await new ClusterHosts(cluster, Environment.ProcessPath!, time).KillAsync(Path.GetFileName(root), CancellationToken.None);
        }
        finally
        {
            await processes.KillAsync(time, CancellationToken.None);
        }
    }

    /// <summary>Null for a host that <c>init</c> or <c>join</c> has put into a folder.</summary>
    private static ClusterDirectory? ClusterOf(string root) =>
        new DirectoryInfo(root).Parent is { Name: "hosts", Parent: { Parent: { } data } cluster } && File.Exists($"{cluster}/cluster.json")
            ? new(data.FullName, cluster.Name)
            : null;

    private bool HasExpired()
    {
        var file = Path.Combine(_folder, "deadline");
        try
        {
            return File.Exists(file) && time.GetTimestamp() >= long.Parse(File.ReadAllText(file), CultureInfo.InvariantCulture);
        }
        catch (Exception stopped) when (stopped is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }
}
