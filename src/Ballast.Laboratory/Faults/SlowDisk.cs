using System.Globalization;
using System.Text;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Laboratory.Faults;

/// <summary>
/// Throttles one host's disk with a cgroup limit on write IOPS (cgroup v1 or v2). Reads and buffered writes are unaffected.
/// </summary>
/// <param name="subnet">The cluster's subnet.</param>
internal sealed class SlowDisk(int subnet, Host host)
{
    private static readonly string[][] Mounts = MountTable.Read();

    /// <summary>The cgroup root and whether it is v2; null if no cgroup can limit writes.</summary>
    private static readonly (string Folder, bool IsSecond)? Groups =
        Mounts.FirstOrDefault(m => m[^3] == "cgroup" && m[^1].Split(',').Contains("blkio")) is { } first ? (first[4], false)
        : Mounts.FirstOrDefault(m => m[^3] == "cgroup2") is { } second && IsLimiting(second[4]) ? (second[4], true)
        : null;

    private static string Prefix(int subnet) => string.Create(CultureInfo.InvariantCulture, $"ballast-{subnet}-");

    private string Group => Path.Combine(Groups!.Value.Folder, Prefix(subnet) + host.Name);

    /// <summary>Serializes the host's writes and gives each this latency; zero removes the limit.</summary>
    /// <exception cref="ClusterException">This machine's kernel, or its file system, cannot do that.</exception>
    public void Limit(TimeSpan write)
    {
        if (write == TimeSpan.Zero && (Groups is null || !Directory.Exists(Group)))
            return;
        if (Groups is not { } groups)
            throw Impossible("it has no control groups that limit writes");
        if (Device() is not { } device)
            throw Impossible($"{host.Paths.EtcdData} is not on a single disk");
        var perSecond = write == TimeSpan.Zero ? 0 : Math.Max(1, (int)(1 / write.TotalSeconds));
        try
        {
            if (groups.IsSecond)
                Write(Path.Combine(groups.Folder, "cgroup.subtree_control"), "+io");
            Directory.CreateDirectory(Group);
            if (groups.IsSecond)
                Write(Path.Combine(Group, "io.max"), $"{device} wiops={(perSecond == 0 ? "max" : perSecond)}");
            else
                Write(Path.Combine(Group, "blkio.throttle.write_iops_device"), $"{device} {perSecond}");
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw Impossible(refused.Message);
        }
        Hold();
    }

    /// <summary>Applies the limit to the host's current processes. Their children inherit it.</summary>
    public void Hold()
    {
        var held = new HashSet<int>();
        // A process may fork before it is moved into the cgroup.
        while (new HostProcesses(host.Paths).List().Where(p => held.Add(p.Id)).ToList() is { Count: > 0 } more)
        {
            foreach (var process in more)
            {
                try
                {
                    Write(Path.Combine(Group, "cgroup.procs"), process.Id.ToString(CultureInfo.InvariantCulture));
                }
                catch (IOException)
                {
                    // The process has exited.
                }
            }
        }
    }

    /// <summary>Removes the cgroups of a cluster's hosts, after their processes have exited.</summary>
    public static void Remove(int subnet)
    {
        foreach (var group in Groups is { } groups ? Directory.EnumerateDirectories(groups.Folder, Prefix(subnet) + "*") : [])
        {
            try
            {
                Directory.Delete(group);
            }
            catch (IOException)
            {
                // A process is just ending. An empty group costs nothing, and the next cluster with this subnet takes it over.
            }
        }
    }

    private static bool IsLimiting(string folder) =>
        File.ReadAllText(Path.Combine(folder, "cgroup.controllers")).Split(' ', '\n').Contains("io");

    /// <summary>The disk that etcd's data is on, <c>254:0</c>; null if it is on none, or on several.</summary>
    private string? Device()
    {
        var data = host.Paths.EtcdData + "/";
        var device = Mounts.Where(m => data.StartsWith(m[4].TrimEnd('/') + "/", StringComparison.Ordinal)).MaxBy(m => m[4].Length)?[2];
        // tmpfs, overlayfs and btrfs have device numbers that belong to no disk.
        var link = $"/sys/dev/block/{device}";
        if (!Path.Exists(link) || Directory.ResolveLinkTarget(link, returnFinalTarget: true) is not DirectoryInfo block)
            return null;
        // Limits are for whole disks.
        return File.Exists(Path.Combine(block.FullName, "partition"))
            ? File.ReadAllText(Path.Combine(block.Parent!.FullName, "dev")).Trim()
            : device;
    }

    private static ClusterException Impossible(string why) => new($"this machine cannot slow down a host's disk: {why}");

    /// <summary>The kernel requires a single write.</summary>
    private static void Write(string file, string text)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        stream.Write(Encoding.ASCII.GetBytes(text));
    }
}
