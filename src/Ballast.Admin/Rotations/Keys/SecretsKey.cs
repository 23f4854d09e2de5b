using System.Security.Cryptography;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Rollouts;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Etcd;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>The key that encrypts Secrets in etcd. In a cluster without one, plain text is the old key.</summary>
internal sealed class SecretsKey(IHostSet hostSet, ApiClient api, AwaitKeyBackup awaitBackup, ISteps steps, TimeProvider time) : IRotatedKey
{
    private const string Server = "kube-apiserver";
    private const string Flag = "encryption-provider-config";

    /// <summary>Lets the change log, watches and paged lists pass the revision that is compacted.</summary>
    private static readonly TimeSpan BeforeCompaction = TimeSpan.FromSeconds(10);

    public Task<IReadOnlyList<string>> PlanAsync(CancellationToken cancel)
    {
        foreach (var host in hostSet.Hosts.Where(host => host.IsControlPlane))
            _ = new EncryptionFile(host.Host.Paths);
        string?[] plan =
        [
            EncryptionFile.EncryptsSecrets(hostSet.First)
                ? null
                : "Secrets are not encrypted yet. From now on, they are lost if their key is.",
            ClusterEtcd.EncryptionConfigOf(hostSet.First) is { } own && own != hostSet.First.Pki(EncryptionKeys.FileName)
                ? $"The key goes into {own}. Update whatever writes that file: an older copy makes every Secret unreadable."
                : null,
            Reloads(hostSet.First) ? "Every API server loads a new key." : "The API servers restart in turn, and load a new key.",
            BackupSettings.Find(hostSet.First)?.ChangeLog is null ? null : "A backup with that key is taken and proven.",
            "All Secrets are rewritten with it, so etcd needs room for them twice. Earlier keys are kept only to read backups.",
            "etcd is compacted, and its members are defragmented in turn. An API server that has no other member restarts for that.",
        ];
        return Task.FromResult<IReadOnlyList<string>>([.. plan.OfType<string>()]);
    }

    public string Generate() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    public string IdOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Convert.FromBase64String(key)));

    public LoadedKeys In(KeysReport report) => report.Secrets;

    public async Task RunAsync(KeyStage work, CancellationToken cancel)
    {
        var name = $"key-{work.Id[..12]}";
        if (work.Stage == RotationStage.DropOld)
        {
            await ClearAsync(work, name, cancel);
            return;
        }
        var writes = work.Stage == RotationStage.Reissue;
        // Any control plane may be the one that writes to a shared target, so that has the key only after all of them.
        if (writes && work.IsFirst)
            await awaitBackup(hostSet.First, name, cancel);
        foreach (var host in work.Hosts)
            await steps.RunAsync($"{RotationKind.Secrets.TitleOf(work.Stage)}: {host.Name}", token => LoadAsync(host, token), cancel);
        foreach (var host in work.Hosts.Where(host => !writes && BackupSettings.Find(host.Paths) is { OnEveryControlPlane: true }))
            await awaitBackup(host.Paths, name, cancel);

        async Task<string> LoadAsync(Host host, CancellationToken token)
        {
            new EncryptionFile(host.Paths).Save(name, work.Key, writes);
            await new HostRollout(host, work.Scope, time) { Only = [Server] }.RunAsync(
                (_, current) => Reloads(host.Paths) ? current : HostRotation.Restarted(WithFlags(current, host.Paths), work.RestartName),
                token
            );
            return name;
        }
    }

    /// <summary>They go where a new manifest has them, so that the next upgrade finds nothing to change.</summary>
    internal static string WithFlags(string manifest, HostPaths host)
    {
        var pod = ManifestDifference.Parse(manifest);
        if (ManifestDifference.FlagOf(pod, Flag) is not null)
            return manifest;
        var command = pod.Spec.Containers[0].Command.ToList();
        var etcd = command.FindIndex(word => word.StartsWith("--etcd-", StringComparison.Ordinal));
        command.InsertRange(etcd < 0 ? command.Count : etcd, EncryptionKeys.FlagsOn(host));
        pod.Spec.Containers[0].Command = command;
        return ApiYaml.Serialize(pod);
    }

    private static bool Reloads(HostPaths host) =>
        ManifestDifference.FlagOf(ManifestDifference.Read(host.Manifest(Server)), $"{Flag}-automatic-reload") == "true";

    private async Task ClearAsync(KeyStage work, string name, CancellationToken cancel)
    {
        using var etcd = work.Scope.Etcd();
        var upkeep = new EtcdUpkeep(etcd, time);
        var rewrite = new SecretRewrite(api, etcd.KeyValues, ClusterEtcd.PrefixOf(hostSet.First));
        await steps.RunAsync("Rewrite the Secrets", async token => $"{await rewrite.RunAsync(name, token)} rewritten", cancel);
        await steps.RunAsync("Compact etcd", token => CompactAsync(etcd, upkeep, token), cancel);
        if (work.IsFirst)
            await upkeep.DefragmentAsync(member => !work.Scope.ApiServers.Any(server => IsAt(member, $"{server}")), steps, cancel);
        foreach (var host in work.Hosts)
        {
            var server = new ApiServerDrain(host, time);
            await server.TryStopAsync(work.Scope.ApiServers, cancel);
            await upkeep.DefragmentAsync(member => IsAt(member, $"{host.Address}"), steps, cancel);
            await server.BackAsync(cancel);
        }

        static bool IsAt(MemberStatus member, string address) => new Uri(member.PeerUrl).DnsSafeHost == address;
    }

    /// <summary>Members compact in the background, and a defragmentation would copy what they have not deleted yet.</summary>
    private async Task<string> CompactAsync(EtcdClient etcd, EtcdUpkeep upkeep, CancellationToken cancel)
    {
        var revision = await etcd.KeyValues.CurrentRevisionAsync(cancel);
        await Task.Delay(BeforeCompaction, time, cancel);
        foreach (var member in await upkeep.HealthyAsync("before the compaction", cancel))
            await etcd.Maintenance.PurgeAsync(new(member.ClientUrl), revision, cancel);
        return $"to revision {revision}";
    }
}
