using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Runtimes.Processes;

namespace Ballast.Kubelet.Containerd;

/// <summary>
/// Ends the shims that containerd has lost: it does so when it, or its client, dies while a sandbox starts. A pod's shim always has the
/// pause program as a child. A lost one has no child, or a <c>runc init</c> that waits for ever. Not safe for concurrent use.
/// </summary>
/// <param name="socket">The path of containerd's socket.</param>
internal sealed class LeakedShims(string socket, TimeProvider time, ILogger logger)
{
    /// <summary>No start takes this long. A shim is ended if two looks in a row find it without a container.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    private HashSet<HostProcess> _suspects = [];
    private long _lookedAt = time.GetTimestamp();

    /// <summary>Does nothing until <see cref="Interval"/> has passed.</summary>
    public void Sweep()
    {
        if (time.GetElapsedTime(_lookedAt) < Interval)
            return;
        _lookedAt = time.GetTimestamp();
        var all = HostProcess.All().ToList();
        var children = all.ToLookup(HostProcess.ParentOf);
        var idle = all.Where(id => IsShim(id, socket) && children[id].All(IsWaitingInit))
            .Select(HostProcess.Find)
            .OfType<HostProcess>()
            .ToHashSet();
        foreach (var shim in idle.Intersect(_suspects))
        {
            logger.LogWarning("Ending a shim of containerd that has no container {Pid}", shim.Pid);
            foreach (var id in children[shim.Pid].Append(shim.Pid))
                _ = Libc.Kill(id, Libc.SIGKILL);
        }
        _suspects = idle;
    }

    /// <summary>Whether the process is a shim of the containerd at this socket.</summary>
    public static bool IsShim(int id, string socket) =>
        HostProcess.CommandOf(id) is [var program, "-namespace", ContainerdClient.Namespace, "-id", _, "-address", var address, ..]
        && Path.GetFileName(program) == "containerd-shim-runc-v2"
        && address == socket;

    private static bool IsWaitingInit(int id) =>
        HostProcess.CommandOf(id) is [var program, "init"] && Path.GetFileName(program) is "runc" or "exe";
}
