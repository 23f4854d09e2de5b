using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Phases.Preflight;

/// <summary>In a cluster that encrypts its pod traffic, the pods of a node without WireGuard would reach no others.</summary>
public sealed class WireGuardCheck : IPreflightCheck
{
    /// <summary>The package that stands in for the module.</summary>
    public const string Userspace = "wireguard-go";

    public const string Name = "KernelModule-wireguard";

    internal static bool IsFor(PhaseContext context) => KubeProxyPhase.IsFor(context) && context.Cluster.WireGuard > WireGuardStage.Off;

    async Task<IReadOnlyList<PreflightFinding>> IPreflightCheck.RunAsync(PhaseContext context, CancellationToken cancel) =>
        IsFor(context) ? await FindAsync(cancel) : [];

    /// <summary>Whether the module is built in, loaded, or can be loaded.</summary>
    public static async Task<bool> HasModuleAsync(CancellationToken cancel) =>
        Directory.Exists("/sys/module/wireguard")
        || (
            InstalledPrograms.Find("modprobe") is { } modprobe
            && (await new ProcessSpec(modprobe, "--dry-run", "wireguard").RunAsync(cancel)).ExitCode == 0
        );

    public static async Task<IReadOnlyList<PreflightFinding>> FindAsync(CancellationToken cancel) =>
        await HasModuleAsync(cancel) ? []
        : InstalledPrograms.Find(Userspace) is not null
            ? [new(Name, false, "the kernel lacks the module wireguard: wireguard-go is used, which is slower")]
        :
        [
            new(
                Name,
                true,
                "the running kernel lacks the module wireguard: install Linux 5.6 or later with all its modules, "
                    + "or the slower package wireguard-go"
            ),
        ];
}
