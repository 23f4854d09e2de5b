using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.ChangeLogs;
using Ballast.Backups.History;
using Ballast.Backups.Undo.Planning;
using Ballast.Backups.Undo.Reading;
using Ballast.Backups.Undo.Running;
using Ballast.Client;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Backups.Undo;

/// <summary>
/// Brings objects of the past into the running cluster. The past is served by a scratch API server, which knows the kinds of that time
/// and decrypts what was encrypted at rest.
/// </summary>
/// <param name="api">An administrator's client.</param>
/// <param name="host">A control plane; null on a machine that has only the API, the target and the key.</param>
public sealed class ClusterUndo(BackupStore store, ApiClient api, HostPaths? host, UndoOptions options, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);

    /// <summary>Without a control plane: the start of the cluster's UID in the target; null for that of kube-system.</summary>
    public string? Cluster { get; init; }

    /// <summary>Changes nothing.</summary>
    /// <exception cref="ClusterException">The log does not lead to that moment, or the selection is of no use.</exception>
    public async Task<UndoPlan> PlanAsync(ObjectSelection selection, RecoveryTarget to, CancellationToken cancel)
    {
        var scratch = ScratchFolder.Make(Path.GetTempPath());
        var snapshot = Path.Combine(scratch, "past.db");
        PointInTime point = null!;
        UndoPlan plan = null!;
        try
        {
            await steps.RunAsync("Replay the change log", ReplayAsync, cancel);
            await steps.RunAsync("Compare with the cluster", token => ApiFailures.TranslateAsync(() => CompareAsync(token)), cancel);
            return plan;
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }

        async Task<string> ReplayAsync(CancellationToken token)
        {
            point = await FindAsync(to, token);
            await point.SaveAsync(snapshot, token);
            return point.ToString();
        }

        async Task<string> CompareAsync(CancellationToken token)
        {
            await WarnOfNewerFieldsAsync(token);
            var (past, live, deleted) = await ReadAsync(point, snapshot, selection, token);
            foreach (var (kind, why) in past.Unreadable.Concat(live.Unreadable).DistinctBy(unreadable => unreadable.Key))
                steps.Warn($"objects of the kind {kind} are left out: {why}");
            var planner = new UndoPlanner(past, live, options with { NewUids = !await RestoresAsync(token) }, time.GetUtcNow())
            {
                DeletedVolumes = deleted,
                UnknownVolumes = [.. MissingVolumes(past, live).Except(deleted.Keys)],
            };
            planner = planner with { Refusals = await new DryRuns(api).RefusalsAsync(planner.Plan(selection), token) };
            plan = new(point.Time, point.Revision, planner.Plan(selection)) { Live = live };
            await new LaterChanges(store, point, time).RequireDatedAsync(to, plan.Steps, token);
            return "";
        }
    }

    /// <summary>The moment to go back to for undoing what follows.</summary>
    public async Task<RecoveryTarget> NowAsync(CancellationToken cancel)
    {
        var listed = await ApiFailures.TranslateAsync(() => api.Resources<V1Namespace>().ListAsync(ListScope.One(null, "default"), cancel));
        return new(Revision: ResourceVersions.Parse(listed.Metadata.ResourceVersion));
    }

    /// <summary>Each step says afterwards how it went.</summary>
    public Task RunAsync(UndoPlan plan, CancellationToken cancel) =>
        new UndoRun(plan.Steps, plan.Live, api, options, steps, time).RunAsync(cancel);

    private static List<string> MissingVolumes(ClusterState past, ClusterState live) =>
        [.. past.OfKind(Kinds.Volume).Where(volume => live.Find(volume.Id) is null).Select(volume => volume.Id.Name)];

    private async Task<(ClusterState Past, ClusterState Live, Dictionary<string, ApiObject> DeletedVolumes)> ReadAsync(
        PointInTime point,
        string snapshot,
        ObjectSelection selection,
        CancellationToken cancel
    )
    {
        var scratch = Path.GetDirectoryName(snapshot)!;
        var contents = SnapshotContents.Read(snapshot, cancel);
        var prefix = host is null ? StoredCluster.In(contents, point.Backup.Cluster).Prefix : ClusterEtcd.PrefixOf(host);
        var keys = await KeysAsync(point.Backup, contents.EncryptionKeysBelow(prefix), snapshot, cancel);
        await using var etcd = await ScratchEtcd.FromSnapshotAsync(snapshot, scratch, time, cancel);
        await using var server = await Proofs.ScratchApiServer.StartAsync(
            Environment.ProcessPath!,
            etcd,
            prefix,
            keys,
            scratch,
            time,
            cancel
        );
        var then = await ApiResource.DiscoverAsync(server.Client, cancel);
        var now = await ApiResource.DiscoverAsync(api, cancel);
        var reader = new StateReader([.. then.UnionBy(now, resource => resource.Kind)], selection);
        var past = await reader.ReadAsync(server.Client, point.Revision, cancel);
        var live = await reader.ReadAsync(api, revision: null, cancel);
        var decryption = new Decryption(etcd.Client, prefix, server.Client, time);
        var later = new LaterChanges(store, point, time)
        {
            Decrypt = (key, value, token) => decryption.ReadAsync(past.ResourceOf(Kinds.Volume)!, key, value, token),
        };
        return (past, live, await DeletedVolumesAsync(past, live, later, cancel));
    }

    /// <summary>The scratch server drops the fields that it does not know.</summary>
    private async Task WarnOfNewerFieldsAsync(CancellationToken cancel)
    {
        var version = (await api.GetAsync<VersionInfo>("version", cancel)).GitVersion;
        if (KubernetesVersion.MinorOf(version) > KubernetesVersion.Latest.Minor)
            steps.Warn(
                $"the cluster runs {UntrustedText.Printable(version)}, and this build knows Kubernetes up to {KubernetesVersion.Latest}: "
                    + "objects lose the fields that are newer"
            );
    }

    /// <summary>Whether objects come back with their uids.</summary>
    private async Task<bool> RestoresAsync(CancellationToken cancel)
    {
        if (options.NewUids)
            return false;
        using var answer = await api.HttpClient.PostAsync(new Uri(api.BaseUri, RestoreApi.Path.TrimStart('/')), content: null, cancel);
        if ((int)answer.StatusCode is not (403 or 404))
            return answer.EnsureSuccessStatusCode().IsSuccessStatusCode;
        steps.Warn(
            $"objects come back with new uids and no status: the API server answers POST {RestoreApi.Path} with {(int)answer.StatusCode}"
                + (answer.StatusCode == System.Net.HttpStatusCode.NotFound ? ", as upstream's does" : "")
        );
        return false;
    }

    private async Task<Dictionary<string, ApiObject>> DeletedVolumesAsync(
        ClusterState past,
        ClusterState live,
        LaterChanges later,
        CancellationToken cancel
    )
    {
        var missing = MissingVolumes(past, live);
        if (missing.Count == 0 && past.OfKind(Kinds.Claim).All(claim => claim.Spec("volumeName") is not null))
            return [];
        return await later.DeletedVolumesAsync(past.ResourceOf(Kinds.Volume)!, missing, (await NowAsync(cancel)).Revision!.Value, cancel);
    }

    private async Task<BackupOwner> OwnerAsync(CancellationToken cancel)
    {
        if (host is null)
            return await BackupOwner.OfAsync(api, store, Cluster, cancel);
        var owner = BackupOwner.Unknown;
        var asking = new Poll(PollEvery, TimeSpan.FromSeconds(20), time);
        if (
            !await asking.UntilAsync(
                async () => (owner = await BackupOwner.OfAsync(host, 10 * PollEvery, time, cancel)).Uid is not null,
                cancel
            )
        )
            throw new ClusterException($"etcd does not answer {asking.Within} or has lost its data, and undo needs a running cluster")
            {
                Hint = "ballast status",
            };
        return owner;
    }

    private async Task<PointInTime> FindAsync(RecoveryTarget to, CancellationToken cancel)
    {
        var owner = await OwnerAsync(cancel);
        for (var poll = new Poll(PollEvery, ChangeLog.Lag, time); ; await poll.NextAsync(cancel))
        {
            try
            {
                return await PointInTime.FindAsync(store, to, owner, cancel);
            }
            catch (ClusterException early) when (early.Code == PointInTime.NotReached && !poll.IsOver)
            {
                // That moment is still on its way to the target.
            }
        }
    }

    /// <summary>The cluster's EncryptionConfiguration, or after a rotation the backup's; null if nothing is encrypted.</summary>
    private async Task<string?> KeysAsync(Backup backup, IReadOnlyCollection<string> used, string snapshot, CancellationToken cancel)
    {
        var keys = host is null ? null : ClusterEtcd.EncryptionConfigOf(host);
        if (SnapshotKeys.FirstMissing(used, keys) is null)
            return used.Count == 0 ? null : keys;
        keys = (await BackupPki.OpenAsync(store, backup, cancel)).WriteEncryptionConfig(snapshot + ".keys");
        SnapshotKeys.Require(used, keys);
        return keys;
    }
}
