using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>Who manages cgroups: <c>--cgroup-driver</c>. Every change can be repeated, and fails with <see cref="IOException"/>.</summary>
internal interface ICgroupDriver
{
    string Name { get; }

    Cgroup Child(Cgroup parent, string name);

    /// <summary>The group that the runtime creates for a container.</summary>
    Cgroup Container(Cgroup pod, string id);

    /// <summary>Creates the group if need be, and sets its limits.</summary>
    void Limit(Cgroup group, CgroupLimits limits);

    void Remove(Cgroup group);
}

/// <summary>Writes to the cgroup file system.</summary>
/// <param name="prefix">What the runtime puts before a container's id to name its group.</param>
internal sealed class CgroupfsDriver(string prefix = "") : ICgroupDriver
{
    public string Name => "cgroupfs";

    public Cgroup Child(Cgroup parent, string name) => parent.Child(name);

    public Cgroup Container(Cgroup pod, string id) => pod.Child(prefix + id);

    public void Limit(Cgroup group, CgroupLimits limits) => group.Limit(limits);

    /// <summary>A runtime that dies while it starts a container can lose track of the process. systemd kills those too.</summary>
    public void Remove(Cgroup group)
    {
        foreach (var lost in group.Processes())
            _ = Libc.Kill(lost, Libc.SIGKILL);
        group.Remove();
    }
}

/// <summary>Has systemd keep a transient slice for each group. It would undo limits that were written behind its back.</summary>
/// <param name="prefix">What the runtime puts before a container's id to name its scope.</param>
internal sealed class SystemdDriver(string prefix = "cri-containerd-") : ICgroupDriver
{
    public string Name => "systemd";

    /// <summary>Calls a method of systemd's manager, and returns why that failed.</summary>
    public Func<string[], string?> Call { get; init; } = Busctl;

    /// <summary>The name of a slice spells out its ancestors, with dashes between them.</summary>
    public Cgroup Child(Cgroup parent, string name) =>
        parent.Child($"{Path.GetFileNameWithoutExtension(parent.Name)}-{name.Replace('-', '_')}.slice".TrimStart('-'));

    public Cgroup Container(Cgroup pod, string id) => pod.Child($"{prefix}{id}.scope");

    public void Limit(Cgroup group, CgroupLimits limits)
    {
        (string Name, long? Value)[] values =
        [
            ("CPUWeight", limits.CpuWeight),
            ("CPUQuotaPerSecUSec", InWholePercent(limits.CpuQuota * (1_000_000 / CgroupLimits.CpuPeriod))),
            ("MemoryMax", limits.Memory),
            ("TasksMax", limits.Pids),
        ];
        string[] properties = [.. values.SelectMany(v => new[] { v.Name, "t", $"{(ulong?)v.Value ?? ulong.MaxValue}" })];
        // By default systemd stops a slice, and every container in it, as soon as a shutdown begins: before the kubelet has run a hook.
        string[] whenNew = [$"{values.Length + 1}", .. properties, "DefaultDependencies", "b", "false"];
        var slice = Path.GetFileName(group.Name);
        // The first call is refused if the slice exists.
        if (
            Call(["StartTransientUnit", "ssa(sv)a(sa(sv))", slice, "replace", .. whenNew, "0"]) is not null
            && Call(["SetUnitProperties", "sba(sv)", slice, "true", $"{values.Length}", .. properties]) is { } refusal
        )
            throw new IOException($"systemd does not set up {slice}: {refusal}");
    }

    public void Remove(Cgroup group)
    {
        if (Directory.Exists(group.FolderOf("memory")) && Call(["StopUnit", "ss", Path.GetFileName(group.Name), "replace"]) is { } refusal)
            throw new IOException($"systemd does not stop {group.Name}: {refusal}");
    }

    /// <summary>systemd keeps a quota in whole percent. runc rounds that of a container up, and its pod must not have less.</summary>
    private static long? InWholePercent(long? microseconds) => (microseconds + 9_999) / 10_000 * 10_000;

    /// <returns>Null, or why it failed. busctl gives up after 25 s.</returns>
    private static string? Busctl(string[] method)
    {
        string[] manager = ["org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"];
        try
        {
            return new ProcessSpec("busctl", ["--quiet", "--", "call", .. manager, .. method]).Run().Failure;
        }
        catch (ProcessException missing)
        {
            return missing.Message;
        }
    }
}
