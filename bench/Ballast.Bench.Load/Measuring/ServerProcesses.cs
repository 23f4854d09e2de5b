using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using Ballast.Admin.Hosts;

namespace Ballast.Bench.Load.Measuring;

/// <summary>The API server's processes on this machine, for what they cost. Empty if the server is elsewhere.</summary>
internal sealed partial class ServerProcesses(IReadOnlyList<int> ids)
{
    public IReadOnlyList<int> Ids => ids;

    /// <summary>User and system time of all, since they began; null if there are none, or one has ended.</summary>
    public TimeSpan? Cpu => Sum(ReadCpu) is { } seconds ? TimeSpan.FromSeconds(seconds) : null;

    /// <summary>Resident memory of one of them, on average.</summary>
    public double? MebiBytes => Sum(ReadResident) / ids.Count / (1024 * 1024);

    /// <summary>The proportional set size (PSS) of all together: a page that several processes share is divided among them.</summary>
    public double? ProportionalMebiBytes => Sum(id => HostProcess.MemoryBytesOf(id)) / (1024 * 1024);

    /// <summary>The part of <see cref="MebiBytes"/> that is not pages of files, and that the kernel cannot drop.</summary>
    public double? AnonymousMebiBytes => Sum(id => ReadResident(id) - ReadPages(id, 2)) / ids.Count / (1024 * 1024);

    /// <summary>Until they have used less than a tenth of a core for a second, or for a minute if they never do.</summary>
    public async Task UntilIdleAsync(CancellationToken cancel)
    {
        for (var second = 0; second < 60; second++)
        {
            var before = Cpu;
            await Task.Delay(TimeSpan.FromSeconds(1), cancel);
            if (!(Cpu - before >= TimeSpan.FromSeconds(0.1)))
                return;
        }
    }

    /// <summary>Those of an <c>up</c> cluster that the kubeconfig belongs to; else the one that listens at the address.</summary>
    public static ServerProcesses Find(string kubeconfig, Uri server)
    {
        var hosts = HostsFolder(kubeconfig);
        if (hosts is not null)
            return new([
                .. Directory
                    .EnumerateDirectories(hosts)
                    .SelectMany(h => new HostProcesses(new HostPaths(h)).List())
                    .Where(p => p.Component == "kube-apiserver")
                    .Select(p => p.Id),
            ]);
        return new(IPAddress.TryParse(server.Host.Trim('[', ']'), out var address) ? Listening(address, server.Port) : []);
    }

    /// <summary><c>DATA-DIR/NAME/hosts</c> of the cluster that the file is in; null for a file elsewhere.</summary>
    private static string? HostsFolder(string kubeconfig)
    {
        for (var folder = Path.GetDirectoryName(Path.GetFullPath(kubeconfig)); folder is not null; folder = Path.GetDirectoryName(folder))
        {
            if (Path.GetFileName(folder) == "hosts" && File.Exists(Path.Combine(Path.GetDirectoryName(folder)!, "cluster.json")))
                return folder;
        }
        return null;
    }

    private static IReadOnlyList<int> Listening(IPAddress address, int port)
    {
        const string Listen = "0A";
        var sockets = new HashSet<string>(StringComparer.Ordinal);
        foreach (var line in File.ReadLines("/proc/net/tcp").Concat(File.ReadLines("/proc/net/tcp6")).Skip(1))
        {
            var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (fields[3] != Listen || !fields[1].EndsWith($":{port:X4}", StringComparison.Ordinal))
                continue;
            var local = fields[1].Split(':')[0];
            if (local.All(c => c == '0') || local == Hex(address))
                sockets.Add($"socket:[{fields[9]}]");
        }
        return
        [
            .. Directory
                .EnumerateDirectories("/proc")
                .Select(d => int.TryParse(Path.GetFileName(d), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0)
                .Where(id => id > 0 && Holds(id, sockets)),
        ];
    }

    /// <summary>As /proc/net/tcp writes it: each four bytes as a number of this machine.</summary>
    private static string Hex(IPAddress address) =>
        string.Concat(
            address.GetAddressBytes().Chunk(4).Select(part => BitConverter.ToUInt32(part).ToString("X8", CultureInfo.InvariantCulture))
        );

    private static bool Holds(int id, HashSet<string> sockets)
    {
        try
        {
            return new DirectoryInfo($"/proc/{id}/fd").EnumerateFiles().Any(f => f.LinkTarget is { } target && sockets.Contains(target));
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false; // ended meanwhile, or somebody else's
        }
    }

    private double? Sum(Func<int, double> read)
    {
        if (ids.Count == 0)
            return null;
        try
        {
            return ids.Sum(read);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>By the process's clock: /proc counts in steps of 10 ms, which is more than an idle component uses in seconds.</summary>
    private static double ReadCpu(int id) =>
        ClockOfProcess(id, out var clock) == 0 && ReadClock(clock, out var time) == 0
            ? time.Seconds + time.Nanoseconds / 1e9
            : throw new IOException($"process {id} has ended");

    private static double ReadResident(int id) => ReadPages(id, 1);

    private static double ReadPages(int id, int column) =>
        long.Parse(File.ReadAllText($"/proc/{id}/statm").Split(' ')[column], CultureInfo.InvariantCulture)
        * (double)Environment.SystemPageSize;

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ClockOfProcess(int process, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ReadClock(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
