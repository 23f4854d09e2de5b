using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Linux;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>What the kubelet reads off the machine it runs on.</summary>
internal static class Machine
{
    private const long KiB = 1024;

    public static Dictionary<string, ResourceQuantity> Capacity(string rootFolder, int maxPods, IReadOnlyDictionary<string, string> claimed)
    {
        var capacity = new Dictionary<string, ResourceQuantity>
        {
            ["cpu"] = new(Cpus().ToString(CultureInfo.InvariantCulture)),
            ["ephemeral-storage"] = new($"{new DriveInfo(rootFolder).TotalSize / KiB}Ki"),
            ["hugepages-1Gi"] = new("0"),
            ["hugepages-2Mi"] = new("0"),
            ["memory"] = new($"{MachineMemory.Read("MemTotal") / KiB}Ki"),
            ["pods"] = new(maxPods.ToString(CultureInfo.InvariantCulture)),
        };
        foreach (var (resource, bytes) in HugePages.OfMachine)
            capacity[resource] = HugePages.Quantity(bytes);
        foreach (var (resource, amount) in claimed)
            capacity[resource] = new(amount);
        return capacity;
    }

    /// <summary>All that are online. The kubelet's own affinity, as <c>isolcpus</c> or systemd narrow it, does not bind pods.</summary>
    public static int Cpus(string online = "/sys/devices/system/cpu/online") =>
        CpuManager.CpuSet.Parse(ReadLine(online)).Length is > 0 and var count ? count : Environment.ProcessorCount;

    public static (long Available, long Capacity) Pids
    {
        get
        {
            // The last but one field of loadavg is running/all.
            var all = long.Parse(File.ReadAllText("/proc/loadavg").Split(' ')[3].Split('/')[1], CultureInfo.InvariantCulture);
            var limit = PidLimit("/proc/sys/kernel");
            return (limit - all, limit);
        }
    }

    /// <summary>systemd raises <c>pid_max</c> to millions, so it is the limit on threads that a machine reaches.</summary>
    public static long PidLimit(string sysctls)
    {
        return Math.Min(Read("pid_max"), Read("threads-max"));

        long Read(string name) =>
            long.TryParse(ReadLine(Path.Combine(sysctls, name)), CultureInfo.InvariantCulture, out var limit) ? limit : int.MaxValue;
    }

    public static string Architecture =>
        RuntimeInformation.ProcessArchitecture switch
        {
            System.Runtime.InteropServices.Architecture.X64 => "amd64",
            System.Runtime.InteropServices.Architecture.Arm64 => "arm64",
            var other => other.ToString().ToLowerInvariant(),
        };

    public static V1NodeSystemInfo Info(string runtimeVersion, KubernetesVersion version) =>
        new()
        {
            Architecture = Architecture,
            BootID = BootId,
            ContainerRuntimeVersion = runtimeVersion,
            KernelVersion = ReadLine("/proc/sys/kernel/osrelease"),
            KubeProxyVersion = "",
            KubeletVersion = version.GitVersion,
            MachineID = ReadLine("/etc/machine-id"),
            OperatingSystem = "linux",
            OsImage = OsRelease("PRETTY_NAME") ?? "Linux",
            RunningInUserNamespace = version.DefaultGates.Contains("KubeletInUserNamespace") ? IsInUserNamespace : null,
            SystemUUID = ReadLine("/sys/class/dmi/id/product_uuid"),
            Swap = MachineMemory.Read("SwapTotal") is > 0 and var swap ? new() { Capacity = swap } : null,
        };

    /// <summary>In bytes.</summary>
    public static long TotalMemory => MachineMemory.Read("MemTotal");

    public static string BootId => ReadLine("/proc/sys/kernel/random/boot_id");

    public static string HostName => Dns.GetHostName();

    /// <summary>Only the first user namespace maps every id to itself. A kernel without user namespaces has no map.</summary>
    private static bool IsInUserNamespace =>
        ReadLine("/proc/self/uid_map").Split(' ', StringSplitOptions.RemoveEmptyEntries) is not ([] or ["0", "0", "4294967295"]);

    private static string? OsRelease(string field) =>
        File.Exists("/etc/os-release")
            ? File.ReadLines("/etc/os-release")
                .FirstOrDefault(l => l.StartsWith(field + "=", StringComparison.Ordinal))
                ?[(field.Length + 1)..].Trim('"')
            : null;

    /// <summary>Empty if this machine, or this user, cannot tell.</summary>
    private static string ReadLine(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
