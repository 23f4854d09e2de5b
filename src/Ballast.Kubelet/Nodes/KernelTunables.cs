namespace Ballast.Kubelet.Nodes;

/// <summary>The kernel settings that upstream's kubelet makes: a node reboots after a panic, and a large process can fork.</summary>
internal static class KernelTunables
{
    /// <summary>The kernel gives its first PID namespace a fixed number.</summary>
    private const string FirstPidNamespace = "pid:[4026531836]";

    private static readonly (string Name, string Value)[] Wanted =
    [
        ("vm/overcommit_memory", "1"),
        ("vm/panic_on_oom", "0"),
        ("kernel/panic", "10"),
        ("kernel/panic_on_oops", "1"),
        ("kernel/keys/root_maxkeys", "1000000"),
        ("kernel/keys/root_maxbytes", "25000000"),
    ];

    /// <summary>
    /// These settings have no namespace. So they are only for the machine's own <c>kubelet.service</c>, and not for a kubelet in a
    /// container, or one that somebody runs on a workstation.
    /// </summary>
    /// <param name="process">Its folder in <c>/proc</c>.</param>
    public static bool OwnsKernel(string process) =>
        new FileInfo(Path.Combine(process, "ns/pid")).LinkTarget == FirstPidNamespace && IsKubeletService(process);

    public static bool IsKubeletService(string process) =>
        File.ReadLines(Path.Combine(process, "cgroup")).Any(line => line.EndsWith(".slice/kubelet.service", StringComparison.Ordinal));

    /// <summary>Never fails, unlike upstream: the control plane's static pods need their kubelet more than these settings.</summary>
    /// <param name="protect"><c>protectKernelDefaults</c>: only says what differs.</param>
    public static void Apply(string folder, bool protect, ILogger logger)
    {
        foreach (var (name, value) in Wanted)
        {
            var file = Path.Combine(folder, name);
            var setting = $"{name.Replace('/', '.')}={value}";
            try
            {
                var old = File.ReadAllText(file).Trim();
                if (old == value)
                    continue;
                if (protect)
                    logger.LogWarning("protectKernelDefaults is on, so set {Setting} yourself", setting);
                else
                {
                    File.WriteAllText(file, value);
                    logger.LogInformation("Set {Setting}, which was {Old}; protectKernelDefaults prevents that", setting, old);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                logger.LogWarning("Failed to set {Setting}: {Error}", setting, e.Message);
            }
        }
    }
}
