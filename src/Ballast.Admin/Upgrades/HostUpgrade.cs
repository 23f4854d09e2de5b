using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// Upgrades one host: drains its node, replaces its static pods one at a time, restarts its kubelet, and uncordons it. If anything does not
/// become healthy, all of it is undone, also what an interrupted run has changed. A rerun resumes, and skips a host that is done.
/// </summary>
/// <remarks>Only a host without a Node may come without an API.</remarks>
internal sealed class HostUpgrade(HostTarget target, RolloutScope scope, ApiClient? api, ISteps steps, TimeProvider time)
{
    private HostTurn? _turn = target.IsNode ? new(api!, target.Host.Name, target.Turn, steps, time) : null;
    private readonly DaemonBackup _backup = new(target.Host.Paths, target.Daemon);
    private readonly HostRollout _rollout = new(target.Host, scope, time);

    private string Name => target.Host.Name;

    /// <returns>False if it was done already.</returns>
    /// <exception cref="ClusterException">Something did not become healthy; says what became of the host.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        var changes = target.Plan(new Dictionary<(string, string), string>()).Where(c => c.IsNeeded).ToList();
        var isCordoned = _turn is not null && await _turn.IsUnderWayAsync(cancel);
        var isUnderWay = _backup.Exists || isCordoned;
        if (changes.Count == 0 && !isUnderWay)
            return false;
        if (!isCordoned && (!target.Drains || changes.TrueForAll(IsOnlyOfVersion)))
            _turn = null; // nothing restarts that its pods depend on
        var node = target.IsNode ? await api!.Resources<V1Node>().FindAsync(null, Name, cancel) : null;
        var health = new DaemonHealth(target, scope, api, time) { NeedsPodNetwork = node?.LacksPodNetwork != true };
        Begin(isUnderWay);
        var isHealthy = false;
        try
        {
            await (_turn?.RunAsync(ChangeAsync, cancel) ?? ChangeAsync());
            return true;
        }
        catch (Exception failed) when (!isHealthy && IsFailure(failed, cancel))
        {
            throw new ClusterException($"{Name}: {failed.ApiMessage}; {await UndoAsync(health, cancel)}")
            {
                Hint = (failed as ClusterException)?.Hint,
            };
        }
        finally
        {
            if (isHealthy)
                _backup.Delete();
        }

        async Task ChangeAsync()
        {
            if (isUnderWay || changes.Any(c => c.Component != target.Daemon.Name))
                await steps.RunAsync($"Change the static pods of {Name}", ManifestsAsync, cancel);
            if (changes.Any(c => c.Component == target.Daemon.Name))
                await RestartAsync($"Restart the {target.Daemon.Name} of {Name}", target.Daemon, health, cancel);
            else
                await health.WaitAsync(cancel);
            isHealthy = true;
            if (_backup.Find()?.Command[0] is { } previous && previous != target.Daemon.Command[0])
                new InstalledBuilds(target.Host.Paths).KeepForRollback(previous);
        }
    }

    private static bool IsOnlyOfVersion(ComponentChange change) => change.Differences is [{ Kind: ChangeKind.KubernetesVersion }];

    /// <summary>An interruption is none: the next run goes on from there.</summary>
    private static bool IsFailure(Exception e, CancellationToken cancel) =>
        !cancel.IsCancellationRequested
        && e is ClusterException or IOException or UnauthorizedAccessException or HttpRequestException or HttpOperationException;

    /// <summary>From here on, every backup on the host is of this upgrade.</summary>
    private void Begin(bool isUnderWay)
    {
        if (!isUnderWay)
            new ManifestBackups(target.Host.Paths).Clear();
        if (!_backup.Exists)
            _backup.Keep(target.Running);
    }

    private async Task<string> ManifestsAsync(CancellationToken cancel)
    {
        await PrepareAsync(cancel);
        var taken = await _rollout.RunAsync((component, _) => new StaticPodRenderer(target.Spec()).Manifest(component), cancel);
        return taken.Count > 0 ? string.Join(", ", taken) : "they are up to date";
    }

    /// <summary>Creates what the new manifests reference and a host from an older build lacks.</summary>
    private async Task PrepareAsync(CancellationToken cancel)
    {
        var spec = target.Spec();
        var files = new HostFiles(spec.Cluster, target.Host, time);
        files.PrepareForManifests();
        if (spec.State.HasAdmissionConfiguration)
            PodSecurityDefaults.Ensure(target.Host.Paths);
        if (api is null || !spec.IsControlPlane)
            return;
        await ClusterObjects.EnsureRemediationRolesAsync(api, cancel);
        await ClusterObjects.EnsureFrontRenewalRolesAsync(api, cancel);
        if (!spec.Components.Contains(BackupSettings.Component))
            return;
        await ClusterObjects.EnsureBackupControllerRoleAsync(api, cancel);
        files.BackupControllerKubeconfig();
    }

    private Task RestartAsync(string title, Daemon daemon, DaemonHealth health, CancellationToken cancel) =>
        steps.RunAsync(
            title,
            async token =>
            {
                await daemon.RestartAsync(target.Host.Paths, time, token);
                await health.WaitAsync(token);
                return "";
            },
            cancel
        );

    /// <summary>
    /// The daemon comes first: it has to run the old manifests, and those that name no program get its own. The manifests go back
    /// whatever becomes of that.
    /// </summary>
    /// <returns>How the host is now.</returns>
    private async Task<string> UndoAsync(DaemonHealth health, CancellationToken cancel)
    {
        List<string> back = [];
        var daemon = await ErrorOfAsync(DaemonAsync);
        var manifests = await ErrorOfAsync(OldManifestsAsync);
        if (manifests is not null && _rollout.Changed.Count > 0)
            return $"{Name} is not wholly undone{(_turn is not null ? ", and stays cordoned" : "")}: {manifests}";
        if ((manifests ?? await ErrorOfAsync(() => health.WaitAsync(cancel))) is { } error)
        {
            var state = back.Count == 0 ? $"nothing of {Name} could be put back" : Sentence(back);
            return $"{state}, and it is not well{(_turn is not null ? ", so it stays cordoned" : "")}: {daemon ?? error}";
        }
        await (_turn?.GiveUpAsync() ?? Task.CompletedTask);
        _backup.Delete();
        return back.Count == 0 ? $"nothing had been changed on {Name}" : $"{Sentence(back)}, and it is healthy again";

        async Task DaemonAsync()
        {
            if (_backup.Find() is not { } old || old.Runs(target.Host.Paths))
                return;
            await steps.RunAsync(
                $"Put the old {old.Name} of {Name} back",
                async token =>
                {
                    await old.RestartAsync(target.Host.Paths, time, token);
                    back.Add(old.Name);
                    return await new DaemonWatch(target.Host.Paths, old.Name, time).SettleAsync(token) ?? "";
                },
                cancel
            );
        }

        async Task OldManifestsAsync()
        {
            if (_rollout.Changed.Count == 0)
                return;
            back.Add("manifests");
            await steps.RunAsync(
                $"Put the old manifests of {Name} back",
                async token => string.Join(", ", await _rollout.PutBackAsync(token)),
                cancel
            );
        }

        async Task<string?> ErrorOfAsync(Func<Task> work)
        {
            try
            {
                await work();
                return null;
            }
            catch (Exception worse) when (IsFailure(worse, cancel))
            {
                return worse.ApiMessage;
            }
        }
    }

    private string Sentence(List<string> back) =>
        $"the old {string.Join(" and ", back)} of {Name} {(back[^1] == "manifests" ? "are" : "is")} back";
}
