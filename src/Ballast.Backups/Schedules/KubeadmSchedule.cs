using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Backups.Targets;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Backups.Schedules;

/// <summary>
/// The backup schedule on a control plane of kubeadm. Nobody else watches its <see cref="BackupUnit"/>, so all that can be checked is
/// checked first, and the command ends only when there is a proven backup.
/// </summary>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class KubeadmSchedule(KubeadmHostSet host, string program, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ProofTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The holder of a Lease that was renewed since then still runs, also if its clock is somewhat off.</summary>
    private static readonly TimeSpan Recently = TimeSpan.FromMinutes(2);

    private ControlPlaneLayout Layout => host.Layout;

    private HostPaths Paths => host.First;

    private BackupUnit Unit => new(Paths);

    /// <param name="s3Credentials">The file for a bucket; null for the host's instance role.</param>
    /// <exception cref="ClusterException">A setting is unusable, and nothing is changed; or the unit brings no proven backup.</exception>
    public async Task ApplyAsync(BackupSettings settings, string keyFile, string? s3Credentials, CancellationToken cancel)
    {
        RequireSystemd();
        Layout.RequireApiServer();
        using var held = host.Lock();
        using var api = ClientFactory.Create(Layout.Kubeconfig, "ballast");
        ScheduledBackups.Check(settings, keyFile, s3Credentials, [Paths]);
        var credentials = settings.IsFolder ? null : await ScheduledBackups.CredentialsAsync(s3Credentials, cancel);
        using var target = BackupTarget.Open(settings.Target, s3Credentials);
        var store = new BackupStore(target, time) { KeyFile = keyFile };

        await steps.RunAsync("Find the PKI", _ => Task.FromResult(FindPki()), cancel);
        await steps.RunAsync("Find etcd", FindEtcdAsync, cancel);
        if (!Unit.IsInstalled)
            await RequireSameAsLeaderAsync(api, store, cancel);
        await RequireKeyOfBackupsAsync(store, keyFile, cancel);
        await ApiFailures.TranslateAsync(async () =>
        {
            await BackupSettingsMap.SaveAsync(api, settings, cancel);
            return true;
        });
        var key = await File.ReadAllTextAsync(keyFile, cancel);
        await steps.RunAsync($"Start the unit {BackupUnit.Name}", token => StartAsync(settings, key, credentials, token), cancel);
        await steps.RunAsync("Wait for a proven backup", token => FindProvenAsync(api, store, token), cancel);
    }

    /// <summary>Removes the unit and its files. Existing backups are kept.</summary>
    /// <returns>False if none were scheduled.</returns>
    public async Task<bool> RemoveAsync(CancellationToken cancel)
    {
        RequireSystemd();
        Layout.RequireApiServer();
        using var held = host.Lock();
        using var api = ClientFactory.Create(Layout.Kubeconfig, "ballast");
        var was = Unit.Remove();
        try
        {
            return await ApiFailures.TranslateAsync(() => BackupSettingsMap.DeleteAsync(api, cancel)) || was;
        }
        catch (ClusterException away) when (was)
        {
            steps.Warn($"the ConfigMap kube-system/{BackupSettings.Component} stays: {away.Message}");
            return true;
        }
    }

    private void RequireSystemd()
    {
        if (!SystemdUnit.IsUsedOn(Paths))
            throw new ClusterException("on a host of kubeadm the backups are a systemd unit, so this must run on that host itself", 2);
    }

    private string FindPki()
    {
        PkiArchive.RequireFiles(Layout);
        return ClusterEtcd.EncryptionConfigOf(Layout) is { } keys ? $"{Layout.CertDir} and {keys}" : Layout.CertDir;
    }

    private async Task<string> FindEtcdAsync(CancellationToken cancel)
    {
        if (Layout.ApiServerFlag("etcd-servers-overrides") is { } elsewhere)
            steps.Warn($"what --etcd-servers-overrides keeps in another etcd is in no backup: {elsewhere}");
        using var etcd = await host.ConnectEtcdAsync(cancel);
        try
        {
            await etcd.KeyValues.CurrentRevisionAsync(cancel);
        }
        catch (EtcdException unavailable)
        {
            throw new ClusterException($"etcd does not answer: {unavailable.Message}")
            {
                Hint = "if the API server's manifest does not lead to it, add --etcd-servers and the other --etcd flags",
            };
        }
        MemberPrograms.Provide(Paths);
        await RestoreTool.FindAsync(cancel);
        return $"{etcd.Endpoints.Count} endpoints; proofs use etcd {await RestoreTool.EtcdVersionAsync(cancel)}";
    }

    /// <summary>Whoever leads writes the backups. With a folder or a key of its own, each host would have only a part of them.</summary>
    private async Task RequireSameAsLeaderAsync(ApiClient api, BackupStore store, CancellationToken cancel)
    {
        if (await LeaderAsync(api, cancel) is not { } leader)
            return;
        if (await BackupsAsync(store, cancel) is not [.., var newest])
            throw new ClusterException($"{leader} takes this cluster's backups, and {store.Description} has none of them", 2)
            {
                Hint = "all control planes need the same target: a bucket, or a folder that all of them mount",
            };
        if (newest.Backup.Key is { } used && !store.RequireKey().Opens(used))
            throw new ClusterException($"{leader} takes this cluster's backups with another key", 2) { Hint = "copy its key to this host" };
    }

    /// <summary>The host that takes the backups; null if none does.</summary>
    private async Task<string?> LeaderAsync(ApiClient api, CancellationToken cancel)
    {
        var lease = await ApiFailures.TranslateAsync(() =>
            api.Resources<V1Lease>().FindAsync("kube-system", BackupSettings.Component, cancel)
        );
        if (lease?.Spec is not { HolderIdentity: { Length: > 0 } holder, RenewTime: { } renewed } || time.GetUtcNow() - renewed > Recently)
            return null;
        return UntrustedText.Printable(holder.Split('_')[0]);
    }

    /// <summary>Another key would replace this host's copy of the right one, and could not open the proven backup.</summary>
    private async Task RequireKeyOfBackupsAsync(BackupStore store, string keyFile, CancellationToken cancel)
    {
        if (await BackupsAsync(store, cancel) is not [.., var newest])
            return;
        try
        {
            await BackupPki.OpenAsync(store, newest.Backup, cancel);
        }
        catch (ClusterException other) when (other.Code == BackupKey.WrongKey)
        {
            throw new ClusterException($"{keyFile} does not open {newest.Name}, this cluster's newest backup in {store.Description}", 2)
            {
                Hint =
                    "to change the key, give a file with the new key on its first line and the old one below; if that is lost, use "
                    + "another target",
            };
        }
        catch (ClusterException damaged) when (SnapshotFile.IsDamage(damaged))
        {
            // A damaged backup tells nothing of the key, and must not prevent new ones.
        }
    }

    private async Task<string> StartAsync(BackupSettings settings, string key, string? credentials, CancellationToken cancel)
    {
        Unit.Install(settings, Layout, program, key, credentials);
        var poll = new Poll(PollEvery, StartTimeout, time);
        var address = Layout.Host.Address;
        if (
            !await poll.UntilAsync(
                async () => await ListeningPort.AnswersAsync(address, BackupUnit.Port, cancel) && BackupUnit.IsRunning,
                cancel
            )
        )
            throw new ClusterException($"{BackupUnit.Name} is installed, but does not run {poll.Within}") { Hint = BackupUnit.LogCommand };
        return "";
    }

    private async Task<string> FindProvenAsync(ApiClient api, BackupStore store, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, ProofTimeout, time);
        var hasWarned = false;
        do
        {
            if (await BackupsAsync(store, cancel) is not [.., var newest])
            {
                if (!hasWarned && await LeaderAsync(api, cancel) is { } leader && leader != Environment.MachineName)
                {
                    steps.Warn($"{leader} leads, and keeps its own target until this command is run there too");
                    hasWarned = true;
                }
                continue;
            }
            if (newest is { Proof.Proven: true })
                return $"{newest.Name}: {newest.Proof.Reason}";
            if (newest is { Proof: { } failed })
                throw new ClusterException($"backups are scheduled, but {newest.Name} has failed its proof: {failed.Reason}", 3)
                {
                    Hint = $"ballast etcd snapshot verify {newest.Name}",
                };
        } while (await poll.NextAsync(cancel));
        throw new ClusterException($"backups are scheduled, but none is proven {poll.Within}", 3)
        {
            Hint = $"see whether its proof is put off (ballast remediation list), or why there is none ({BackupUnit.LogCommand})",
        };
    }

    /// <summary>This cluster's, oldest first.</summary>
    private async Task<IReadOnlyList<StoredBackup>> BackupsAsync(BackupStore store, CancellationToken cancel)
    {
        using var etcd = await host.ConnectEtcdAsync(cancel);
        try
        {
            return await store.ListAsync(await BackupOwner.ReadAsync(etcd.KeyValues, ClusterEtcd.PrefixOf(Paths), cancel), cancel);
        }
        catch (EtcdException unavailable)
        {
            throw new ClusterException($"etcd does not answer any more: {unavailable.Message}") { Hint = "ballast etcd health" };
        }
    }
}
