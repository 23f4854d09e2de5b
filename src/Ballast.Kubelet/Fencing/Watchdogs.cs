namespace Ballast.Kubelet.Fencing;

/// <summary>Chooses the host's watchdog. The kernel's resets the whole machine, so only a host that is the machine gets it.</summary>
internal static class Watchdogs
{
    /// <summary>Ballast's units and scripts set it to the host's root folder.</summary>
    private const string HostVariable = "BALLAST_HOST";

    /// <summary>The kernel gives its first PID namespace a fixed number. A container has another.</summary>
    private const string FirstPidNamespace = "pid:[4026531836]";

    /// <summary>Null if it has none. Nothing is opened or started yet.</summary>
    public static IWatchdog? OfThisHost(TimeProvider time) =>
        Of(Environment.GetEnvironmentVariable(HostVariable), new FileInfo("/proc/self/ns/pid").LinkTarget, time);

    public static IWatchdog? Of(string? root, string? pidNamespace, TimeProvider time) =>
        root switch
        {
            null or "" => null,
            "/" => pidNamespace == FirstPidNamespace ? new DeviceWatchdog() : null,
            _ => new LabWatchdog(root, time),
        };
}
