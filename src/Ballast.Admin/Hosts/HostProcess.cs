using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Hosts;

/// <summary>A running process of a host.</summary>
/// <param name="Id">The process id.</param>
/// <param name="Component">
/// <c>etcd</c>, <c>kube-apiserver</c>, <c>kubelet</c> …; <c>supervisor</c> for the scripts that keep daemons running;
/// else the program's name.
/// </param>
/// <param name="StartTicks">Start time in clock ticks since boot: with the id it names the process permanently.</param>
/// <param name="Paused">Stopped by SIGSTOP.</param>
public sealed record HostProcess(int Id, string Component, long StartTicks, bool Paused)
{
    /// <summary><c>running</c>, <c>paused</c> or <c>not running</c>, right now.</summary>
    public static string StateOf(int id)
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{id}/stat");
            return stat[stat.LastIndexOf(')') + 2] switch
            {
                'T' => "paused",
                'Z' => "not running",
                _ => "running",
            };
        }
        catch (IOException)
        {
            return "not running";
        }
    }

    /// <summary>Wall-clock start time; null if the process has exited.</summary>
    public DateTime? StartedAt()
    {
        try
        {
            using var process = System.Diagnostics.Process.GetProcessById(Id);
            return process.StartTime.ToUniversalTime();
        }
        catch (Exception gone) when (gone is ArgumentException or InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }

    /// <summary>The program and its arguments; empty if the process has ended.</summary>
    public IReadOnlyList<string> Command()
    {
        try
        {
            return ComponentLink.Resolve(File.ReadAllText($"/proc/{Id}/cmdline").Split('\0', StringSplitOptions.RemoveEmptyEntries));
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>A variable of the environment that it was started with; null if there is none, or the process has ended.</summary>
    public string? Variable(string name)
    {
        try
        {
            var variables = File.ReadAllText($"/proc/{Id}/environ").Split('\0');
            return Array.Find(variables, v => v.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Whether it is the script that keeps a daemon running.</summary>
    public bool Supervises(string daemon) =>
        Component == "supervisor" && Command().Any(word => word.EndsWith($"/{daemon}.sh", StringComparison.Ordinal));

    /// <summary>Proportional set size (PSS) in bytes, so that sums count shared pages once; 0 if the process has exited.</summary>
    public long MemoryBytes() => MemoryBytesOf(Id);

    /// <inheritdoc cref="MemoryBytes"/>
    public static long MemoryBytesOf(int id)
    {
        try
        {
            var line = File.ReadLines($"/proc/{id}/smaps_rollup").First(l => l.StartsWith("Pss:", StringComparison.Ordinal));
            return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], System.Globalization.CultureInfo.InvariantCulture)
                << 10;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            return 0;
        }
    }
}
