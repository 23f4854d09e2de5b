using System.Security.Cryptography;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>The key of backups and the change log. Its file is read for each use, so a host that has it has loaded it.</summary>
internal sealed class BackupsKey(IHostSet hostSet, AwaitKeyBackup awaitBackup, ISteps steps) : IRotatedKey
{
    private static readonly Version FirstWithSeveralKeys = new(0, 11);

    public Task<IReadOnlyList<string>> PlanAsync(CancellationToken cancel)
    {
        foreach (var host in hostSet.Hosts.Where(host => host.IsControlPlane))
            _ = KeyFileOf(host.Host);
        return Task.FromResult<IReadOnlyList<string>>([
            "Every control plane gets a new key, and then encrypts with it. Nothing restarts.",
            BackupSettings.Find(hostSet.First)?.ChangeLog is null
                ? "The next scheduled backup is the first with that key. The change log is off, so no key encrypts the snapshots."
                : "The change log goes on with that key, and a backup is taken and proven.",
            "Earlier backups are not encrypted again. Their keys stay in the key file, only to read them.",
            $"Your copy of the key will not open new backups. Afterwards, replace it with {BackupSettings.KeyOn(hostSet.First)}.",
        ]);
    }

    public string Generate() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    public string IdOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Convert.FromBase64String(key)));

    public LoadedKeys? In(KeysReport report) => null;

    public async Task RunAsync(KeyStage work, CancellationToken cancel)
    {
        foreach (var host in work.Hosts)
        {
            if (work.Stage != RotationStage.DropOld)
                await steps.RunAsync(
                    $"{RotationKind.Backups.TitleOf(work.Stage)}: {host.Name}",
                    token => SaveAsync(host, work, token),
                    cancel
                );
            else if (host == work.Hosts[0] || BackupSettings.Find(host.Paths) is { OnEveryControlPlane: true })
                await awaitBackup(host.Paths, work.Id, cancel);
        }
    }

    private static async Task<string> SaveAsync(Host host, KeyStage work, CancellationToken cancel)
    {
        var file = KeyFileOf(host);
        var present = await File.ReadAllTextAsync(file, cancel);
        var keys = work.Stage == RotationStage.AcceptBoth ? BackupKeyRing.Union(present, work.Key) : BackupKeyRing.Union(work.Key, present);
        AtomicFile.Write(file, keys, AtomicFile.Secret);
        return "";
    }

    /// <exception cref="ClusterException">The host has none, or would take no more backups with a second key in it.</exception>
    private static string KeyFileOf(Host host)
    {
        var manifest = host.Paths.Manifest(BackupSettings.Component);
        if (!File.Exists(manifest) || new HostBackups(host.Paths).KeyFile is not { } file)
            throw new ClusterException($"{host.Name} takes no backups, so it has no key to replace", 2)
            {
                Hint = "ballast apply, or ballast etcd snapshot schedule, sets them up",
            };
        var build = ManifestDifference.VersionOf(ManifestDifference.Read(manifest));
        return Version.TryParse(build.TrimStart('v').Split('-', '+', '_')[0], out var version) && version < FirstWithSeveralKeys
            ? throw new ClusterException($"the backup-controller of {host.Name} is too old for this: it is {build}")
            {
                Hint = "upgrade that host first",
            }
            : file;
    }
}
