using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Hosts;

/// <summary>Finds out whether this machine can run containers by trying it, and installs what they need.</summary>
public sealed class ContainerSupport(ISteps steps, string? archives = null)
{
    private static string MountAnOverlay => EmbeddedScript.Read(typeof(ContainerSupport), "mount-an-overlay.sh");

    /// <summary>Its root has only the machine's programs: runc may take copies of the cgroup mounts for the real ones.</summary>
    private static string RunAContainer => EmbeddedScript.Read(typeof(ContainerSupport), "run-a-container.sh");

    private const string TranslateAddresses = """
        unshare --net "$1" 'add table ip t; add chain ip t c { type nat hook postrouting priority 100; }; add rule ip t c masquerade'
        """;

    /// <param name="asked">Null for containers where they can run, and otherwise hollow pods with a warning.</param>
    /// <param name="obstacle">A reason against containers that the caller knows of; null for none.</param>
    /// <param name="folder">Where images would be kept.</param>
    /// <exception cref="ClusterException">Containers were asked for, and cannot run.</exception>
    public async Task<PodRuntime> ChooseAsync(PodRuntime? asked, string? obstacle, string folder, CancellationToken cancel)
    {
        if (asked == PodRuntime.Hollow)
            return PodRuntime.Hollow;
        try
        {
            obstacle ??= KernelObstacle(folder) ?? await InstallAndTryAsync(cancel);
        }
        catch (ClusterException notInstalled) when (asked is null)
        {
            obstacle = notInstalled.Message;
        }
        if (obstacle is null)
            return PodRuntime.Containerd;
        if (asked is not null)
            throw new ClusterException($"containers cannot run here: {obstacle}")
            {
                Hint = "for pods that only report status: --runtime hollow",
            };
        steps.Warn($"pods are hollow, so they become Ready but nothing runs in them ({obstacle})");
        return PodRuntime.Hollow;
    }

    private static string? KernelObstacle(string folder)
    {
        if (!Environment.IsPrivilegedProcess)
            return "only root may run containers";
        if (!CanLimit("cpu") || !CanLimit("memory"))
            return "the kernel has no writable cgroups for CPU and memory";
        while (!Directory.Exists(folder))
            folder = Path.GetDirectoryName(folder)!;
        return ShellScript.Run(MountAnOverlay, folder) is { } failure ? $"an overlayfs cannot be mounted in {folder}: {failure}" : null;
    }

    private static bool CanLimit(string controller)
    {
        var root = new Cgroup("/");
        var test = root.IsV2 ? "echo +$2 >$1/cgroup.subtree_control" : "test -w $1/cgroup.procs";
        return ShellScript.Run(test, root.FolderOf(controller), controller) is null;
    }

    private async Task<string?> InstallAndTryAsync(CancellationToken cancel)
    {
        await new MachinePackages(what => steps.Warn($"{what}, to run containers"), archives).EnsureAsync(
            MachinePackages.ForContainers,
            cancel
        );
        return ShellScript.Run(TranslateAddresses, InstalledPrograms.Find("nft")!) is not null ? "the kernel has no nftables with NAT"
            : ShellScript.Run(RunAContainer, InstalledPrograms.Find("runc")!) is { } failure ? $"runc cannot start a container: {failure}"
            : null;
    }
}
