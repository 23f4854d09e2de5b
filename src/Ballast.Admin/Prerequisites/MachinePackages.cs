using System.IO.Enumeration;

namespace Ballast.Admin.Prerequisites;

/// <summary>Checks for the programs that are needed and, as root, installs missing ones. Packages go by Debian's names.</summary>
/// <param name="say">Reports what is being installed or waited for.</param>
/// <param name="archives">A folder with upstream's release archives or with package files, which are preferred to the repositories.</param>
public sealed class MachinePackages(Action<string> say, string? archives = null)
{
    /// <summary>What a host with an etcd member needs.</summary>
    public static IReadOnlyList<string> ForEtcd { get; } = ["etcd-server", "etcd-client"];

    /// <summary>What kube-proxy needs, whichever runtime the host has.</summary>
    public static IReadOnlyList<string> ForProxy { get; } = ["nftables", "conntrack", "iproute2"];

    /// <summary>What a host with a containerd of its own needs.</summary>
    public static IReadOnlyList<string> ForContainers { get; } =
    ["containerd", "runc", "containernetworking-plugins", "iptables", .. ForProxy];

    /// <summary>What a node that encrypts its pod traffic needs, beside the kernel's module.</summary>
    public static IReadOnlyList<string> ForWireGuard { get; } = ["wireguard-tools"];

    /// <summary>What a host that announces addresses by BGP needs.</summary>
    public static IReadOnlyList<string> ForBgp { get; } = ["bird2", "iproute2"];

    /// <summary>What every node needs if volumes are backed up.</summary>
    public static IReadOnlyList<string> ForVolumeBackups { get; } = ["restic"];

    /// <summary>For the packages that a user has asked for: their services start as the distribution has it.</summary>
    public bool StartsServices { get; init; }

    internal Installation Machine { get; init; } = Installation.OfThisMachine;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Those of the packages whose programs this machine lacks.</summary>
    public static IReadOnlyList<string> MissingOf(IEnumerable<string> packages) =>
        [.. packages.Where(name => !Installation.OfThisMachine.Has(Package.Named(name)))];

    /// <summary>The preflight check of its version.</summary>
    public static string VersionCheckOf(string package) => Package.Named(package).VersionCheck;

    /// <exception cref="ClusterException">Something is missing and cannot be installed here; says what would install it.</exception>
    public async Task EnsureAsync(IReadOnlyList<string> packages, CancellationToken cancel)
    {
        if (archives is not null && !Directory.Exists(archives))
            throw new ClusterException($"--archives {archives} is not a folder", 2);
        var (needed, problems) = await SurveyAsync(
            packages,
            archives is null ? [] : [.. Directory.GetFiles(archives).Select(file => Path.GetFileName(file))],
            cancel
        );
        if (problems is [_, ..])
            throw new ClusterException(string.Join("; ", problems));
        await InstallAsync([.. needed.Select(Package.Named)], cancel);
        if (packages.Contains("etcd-client") && await NeedsEtcdutlAsync(cancel))
            await InstallAsync([Package.Named("etcdutl")], cancel);
    }

    /// <summary>Changes nothing.</summary>
    /// <param name="files">The names of the files in the folder of archives.</param>
    /// <returns>The packages that are missing, or too old and in an archive; and why an installation would be in vain.</returns>
    public async Task<(List<string> Needed, List<string> Problems)> SurveyAsync(
        IEnumerable<string> packages,
        IReadOnlyList<string> files,
        CancellationToken cancel
    )
    {
        var needed = new List<string>();
        var problems = new List<string>();
        foreach (var package in packages.Select(Package.Named))
        {
            var archive = files.FirstOrDefault(file => FileSystemName.MatchesSimpleExpression(package.Archive?.Pattern ?? "", file));
            if (Machine.Has(package) && (archive is null || await Machine.OutdatedAsync(package, cancel) is null))
                continue;
            needed.Add(package.Name);
            var obstacle = archive is null
                ? await new Repositories(Machine).ObstacleToAsync(package, files, cancel)
                : ArchiveFolder.ObstacleTo(archive, Machine);
            if (obstacle is not null)
                problems.Add(obstacle);
        }
        return (needed, [.. problems.Distinct()]);
    }

    private async Task InstallAsync(IReadOnlyList<Package> missing, CancellationToken cancel)
    {
        if (missing is [])
            return;
        var manager = PackageManager.Of(Machine, say, Time, StartsServices);
        if (!Environment.IsPrivilegedProcess)
            throw new ClusterException($"missing on this machine: {Names(missing)}")
            {
                Hint = manager is null || archives is not null ? "run the command as root" : $"sudo {manager.CommandFor(missing)}",
            };

        await UnpackAsync(missing, cancel);
        if ((missing = Missing(missing)) is [])
            return;
        if (manager is null)
            throw NotInstalled(missing, "it has no apt, dnf or zypper");
        say($"Installing {Names(missing)} with {manager.Name}");
        if (archives is not null && await manager.InstallFilesAsync(archives, missing, cancel) is { } refusal)
            throw NotInstalled(missing, refusal);
        if ((missing = Missing(missing)) is [])
            return;
        if (await manager.InstallAsync(missing, cancel) is { } failure)
            throw NotInstalled(missing, failure);
        if (Missing(missing.Where(p => p.IsKnown)) is [_, ..] absent)
            throw NotInstalled(absent, $"the packages of {manager.Name} do not have it");
    }

    private async Task UnpackAsync(IReadOnlyList<Package> missing, CancellationToken cancel)
    {
        if (archives is null)
            return;
        var folder = new ArchiveFolder(archives, Machine);
        foreach (var archive in ArchivesOf(missing))
        {
            if (folder.Find(archive) is not { } file)
                continue;
            say($"Installing {Path.GetFileName(file)} into {Machine.FolderFor(archive)}");
            await folder.InstallAsync(archive, file, replaces: missing.Any(p => p.Archive == archive && Machine.Has(p)), cancel);
        }
    }

    /// <summary>An etcdctl that is broken is left to the check of etcd's version.</summary>
    private async Task<bool> NeedsEtcdutlAsync(CancellationToken cancel) =>
        Machine.Find("etcdutl") is null && await EtcdRestoreCommand.IsInAsync(Machine.Find("etcdctl")!, cancel) == false;

    private Package[] Missing(IEnumerable<Package> packages) => [.. packages.Where(p => !Machine.Has(p))];

    private ClusterException NotInstalled(IReadOnlyList<Package> missing, string why) =>
        new($"missing on this machine: {Names(missing)} ({why})")
        {
            Hint =
                string.Join(", ", ArchivesOf(missing).Select(a => a.Pattern)) is not { Length: > 0 } files ? "install it, and try again"
                : archives is not null ? $"put upstream's {files} into {archives}"
                : $"put upstream's {files} into a folder, and run: ballast install-packages --archives DIR "
                    + string.Join(' ', missing.Select(p => p.Name)),
        };

    private static IEnumerable<ReleaseArchive> ArchivesOf(IEnumerable<Package> packages) =>
        packages.Select(p => p.Archive).OfType<ReleaseArchive>().Distinct();

    private static string Names(IEnumerable<Package> packages) => string.Join(", ", packages.Select(p => p.Name));
}
