using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Kubelet.Runtimes;

/// <summary>Has systemd keep cgroups as transient units. It would undo what was written behind its back.</summary>
/// <param name="call">Calls a method of systemd's manager, and returns why that failed.</param>
internal sealed class SystemdManager(Func<string[], string?> call)
{
    /// <summary>systemd keeps a quota in whole percent. runc rounds that of a container up, and its pod must not have less.</summary>
    public static (string Name, long? Value)[] PropertiesOf(CgroupLimits limits) =>
        [
            ("CPUQuotaPerSecUSec", (limits.CpuQuota * (1_000_000 / CgroupLimits.CpuPeriod) + 9_999) / 10_000 * 10_000),
            ("MemoryMax", limits.Memory),
            ("TasksMax", limits.Pids),
        ];

    /// <summary>Creates a slice or a scope if need be, and sets its properties. Null stands for infinity.</summary>
    /// <param name="whenNew">Those that only a new unit takes, each in the words of busctl.</param>
    /// <exception cref="IOException">systemd refuses.</exception>
    public void Ensure(string unit, (string Name, long? Value)[] values, params string[][] whenNew)
    {
        string[][] properties = [.. values.Select(v => new[] { v.Name, "t", $"{(ulong?)v.Value ?? ulong.MaxValue}" })];
        // By default systemd stops a unit as soon as a shutdown begins: before the kubelet has run a hook, or etcd has handed over.
        string[][] all = [.. properties, .. whenNew, ["DefaultDependencies", "b", "false"]];
        // The first call is refused if the unit exists.
        if (
            call(["StartTransientUnit", "ssa(sv)a(sa(sv))", unit, "replace", .. ArrayOf(all), "0"]) is not null
            && call(["SetUnitProperties", "sba(sv)", unit, "true", .. ArrayOf(properties)]) is { } refusal
        )
            throw new IOException($"systemd does not set up {unit}: {refusal}");

        static string[] ArrayOf(string[][] items) => [$"{items.Length}", .. items.SelectMany(item => item)];
    }

    /// <returns>Null, or why it failed. busctl gives up after 25 s.</returns>
    public static string? Busctl(string[] method)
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
