using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Prerequisites;

/// <summary>What <c>patch</c> would do to a machine.</summary>
/// <param name="HeldBack">New minor versions of etcd and containerd.</param>
/// <param name="RebootFor">Why it needs a reboot afterwards; null if it needs none.</param>
public sealed record PendingUpdates(IReadOnlyList<PackageUpdate> Updates, IReadOnlyList<PackageUpdate> HeldBack, string? RebootFor)
{
    /// <summary>By apt itself: for a hold, a phased update, or because it would have to remove a package.</summary>
    public IReadOnlyList<PackageUpdate> KeptBack { get; init; } = [];
}

/// <summary>Updates this machine's packages with its own package manager, which keeps its holds and changed configuration files.</summary>
public sealed class MachineUpdates(Action<string> say, TimeProvider time)
{
    private const int DnfHasUpdates = 100;

    private static readonly string[] RebootFlags = ["/run/reboot-required", "/run/reboot-needed"];

    internal Installation Machine { get; init; } = Installation.OfThisMachine;

    private PackageManager Manager =>
        field ??= PackageManager.Of(Machine, say, time) ?? throw new ClusterException("it has no apt, dnf or zypper");

    /// <summary>Why the machine needs a reboot for what is installed already; null if nothing says so.</summary>
    public string? RebootReason()
    {
        var booted = time.GetUtcNow() - TimeSpan.FromMilliseconds(Environment.TickCount64);
        var running = File.ReadAllText("/proc/sys/kernel/osrelease").Trim();
        var kernels = Directory.Exists("/lib/modules") ? new DirectoryInfo("/lib/modules").GetDirectories() : [];
        // Debian sets no flag for a kernel, unless unattended-upgrades is there. A new one's folder is made when it is installed.
        return Array.Find(RebootFlags, File.Exists)
            ?? kernels
                .Where(kernel => kernel.Name != running && kernel.GetFiles("modules.dep") is [var index] && index.LastWriteTimeUtc > booted)
                .Select(kernel => $"the kernel {kernel.Name}")
                .FirstOrDefault()
            ?? CodeInUse.Read("/proc").Where(file => file.IsReplaced).Select(file => $"the replaced {file.Path}").FirstOrDefault();
    }

    /// <summary>Waits for an installation that runs. A kernel whose installation has failed or is cut short may never boot.</summary>
    /// <exception cref="ClusterException">A package is not fully installed.</exception>
    public async Task RequireFinishedAsync(CancellationToken cancel)
    {
        if (PackageManager.Of(Machine, say, time) is { } manager && await manager.UnfinishedAsync(cancel) is [_, ..] packages)
            throw new ClusterException($"{string.Join(", ", packages.Take(5))}: finish that on the host, with dpkg --configure -a");
    }

    /// <summary>Refreshes the package lists, and changes nothing else.</summary>
    /// <exception cref="ClusterException">The package manager has failed.</exception>
    public async Task<PendingUpdates> ListAsync(CancellationToken cancel)
    {
        await RequireFinishedAsync(cancel);
        var pending = Manager.Name == "apt-get" ? await new AptUpdates(Manager, say).ListAsync(cancel) : Sorted(await OfferedAsync(cancel));
        var inUse = await Manager.OwnersAsync([.. CodeInUse.Read("/proc").Select(file => file.Path)], cancel);
        var cause = pending.Updates.FirstOrDefault(update => update.NeedsReboot || inUse.Contains(update.Name.Split(':')[0]));
        return pending with { RebootFor = cause?.Name ?? RebootReason() };

        static PendingUpdates Sorted(List<PackageUpdate> offered) =>
            new(offered.FindAll(update => !update.IsUpgrade), offered.FindAll(update => update.IsUpgrade), null);
    }

    /// <summary>Installs these updates and what they depend on. Safe to repeat.</summary>
    /// <exception cref="ClusterException">The package manager has failed.</exception>
    public async Task InstallAsync(PendingUpdates pending, CancellationToken cancel)
    {
        var updates = pending.Updates.Where(update => update.From.Length > 0).ToList();
        var held = pending.HeldBack;
        if (updates.Count == 0)
            return;
        var names = updates.Select(update => update.Name);
        await (
            Manager.Name switch
            {
                "apt-get" => new AptUpdates(Manager, say).InstallAsync(updates, held, cancel),
                "dnf" => Manager.UpgradeAsync(
                    ["upgrade", "-y", .. held.Select(update => $"--exclude={update.Name}"), .. names],
                    [],
                    cancel
                ),
                _ => Manager.UpgradeAsync(["--non-interactive", "update", "--no-force-resolution", .. names], [], cancel),
            }
        );
    }

    private async Task<List<PackageUpdate>> OfferedAsync(CancellationToken cancel)
    {
        if (Manager.Name == "zypper")
            return UpdateLists.OfZypper(await Manager.OutputAsync(["--non-interactive", "--xmlout", "list-updates"], cancel));
        var offered = await Manager.OutputAsync(["--quiet", "--refresh", "check-update"], cancel, DnfHasUpdates);
        var installed = await new ProcessSpec("rpm", "-qa", "--qf", @"%{NAME} %{VERSION}-%{RELEASE}\n").RunAsync(cancel);
        return UpdateLists.OfDnf(offered, installed.Output);
    }
}
