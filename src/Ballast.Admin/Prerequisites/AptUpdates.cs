using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Prerequisites;

/// <summary>What <see cref="MachineUpdates"/> does with apt.</summary>
internal sealed class AptUpdates(PackageManager apt, Action<string> say)
{
    public async Task<PendingUpdates> ListAsync(CancellationToken cancel)
    {
        // Otherwise a repository that does not answer is only a warning, and the machine seems up to date.
        await apt.OutputAsync(["update", "--option=APT::Update::Error-Mode=any"], cancel);
        var simulation = await SimulateAsync([], cancel);
        var offered = UpdateLists.OfferedByApt(simulation);
        var holds = await MarkedAsync("showhold", cancel);
        var heldBack = offered.FindAll(update => update.IsUpgrade && !holds.Contains(update.Name));
        // Others may depend on the new versions.
        var updates = UpdateLists.OfApt(heldBack.Count > 0 ? await SimulateFixesAsync(heldBack, cancel) : simulation);
        return new(updates, heldBack, null) { KeptBack = [.. offered.ExceptBy(updates.Concat(heldBack).Select(NameOf), NameOf)] };
    }

    public async Task InstallAsync(List<PackageUpdate> updates, IReadOnlyList<PackageUpdate> held, CancellationToken cancel)
    {
        // apt marks whatever is named as installed by the user.
        var automatic = (await MarkedAsync("showauto", cancel)).Intersect(updates.Concat(held).Select(NameOf)).ToList();
        string[] arguments =
        [
            "install",
            "--yes",
            "--only-upgrade",
            "--no-remove",
            "--option=Dpkg::Options::=--force-confdef",
            "--option=Dpkg::Options::=--force-confold",
            .. Pinned(updates, held),
        ];
        await apt.UpgradeAsync(arguments, afterwards: automatic.Count > 0 ? ["apt-mark", "auto", .. automatic] : [], cancel);
    }

    private static string NameOf(PackageUpdate update) => update.Name;

    private static IEnumerable<string> Pinned(List<PackageUpdate> updates, IEnumerable<PackageUpdate> held) =>
        [
            .. updates.Select(update => $"{update.Name}={update.To}"),
            .. held.ExceptBy(updates.Select(NameOf), NameOf).Select(update => $"{update.Name}={update.From}"),
        ];

    /// <summary>A new minor version hides the fixes of the installed one.</summary>
    private async Task<string> SimulateFixesAsync(List<PackageUpdate> held, CancellationToken cancel)
    {
        List<PackageUpdate> fixes = [];
        foreach (var upgrade in held)
        {
            if (UpdateLists.FixBehind(upgrade, await OutputAsync(new("apt-cache", "policy", upgrade.Name), cancel)) is { } fix)
                fixes.Add(fix);
        }
        try
        {
            return await SimulateAsync(Pinned(fixes, held), cancel);
        }
        catch (ClusterException unmet) when (fixes.Count > 0)
        {
            say($"{string.Join(", ", fixes)} cannot be installed: {unmet.Message}");
            return await SimulateAsync(Pinned([], held), cancel);
        }
    }

    private Task<string> SimulateAsync(IEnumerable<string> pinned, CancellationToken cancel) =>
        apt.OutputAsync(
            ["upgrade", "--simulate", "--with-new-pkgs", "--no-remove", "--show-upgraded", "--verbose-versions", .. pinned],
            cancel
        );

    private static async Task<string[]> MarkedAsync(string verb, CancellationToken cancel) =>
        (await OutputAsync(new("apt-mark", verb), cancel)).Split('\n');

    private static async Task<string> OutputAsync(ProcessSpec command, CancellationToken cancel)
    {
        var result = await command.RunAsync(cancel);
        return result.Failure is { } failure ? throw new ClusterException($"{command.Program} failed: {failure}") : result.Output;
    }
}
