using Ballast.ComponentBase.Linux;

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

/// <summary>Has systemd keep a transient slice for each group.</summary>
/// <param name="prefix">What the runtime puts before a container's id to name its scope.</param>
internal sealed class SystemdDriver(string prefix = "cri-containerd-") : ICgroupDriver
{
    public string Name => "systemd";

    /// <summary>Calls a method of systemd's manager, and returns why that failed.</summary>
    public Func<string[], string?> Call { get; init; } = SystemdManager.Busctl;

    /// <summary>The name of a slice spells out its ancestors, with dashes between them.</summary>
    public Cgroup Child(Cgroup parent, string name) =>
        parent.Child($"{Path.GetFileNameWithoutExtension(parent.Name)}-{name.Replace('-', '_')}.slice".TrimStart('-'));

    public Cgroup Container(Cgroup pod, string id) => pod.Child($"{prefix}{id}.scope");

    public void Limit(Cgroup group, CgroupLimits limits) =>
        new SystemdManager(Call).Ensure(
            Path.GetFileName(group.Name),
            [("CPUWeight", limits.CpuWeight), .. SystemdManager.PropertiesOf(limits)]
        );

    public void Remove(Cgroup group)
    {
        if (Directory.Exists(group.FolderOf("memory")) && Call(["StopUnit", "ss", Path.GetFileName(group.Name), "replace"]) is { } refusal)
            throw new IOException($"systemd does not stop {group.Name}: {refusal}");
    }
}
