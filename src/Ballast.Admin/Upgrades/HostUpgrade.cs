using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// Upgrades one host in its turn: replaces its static pods one at a time, and restarts its kubelet. If anything does not become healthy,
/// all of it is undone, also what an interrupted run has changed. A rerun resumes, and skips a host that is done.
/// </summary>
/// <remarks>Only a host without a Node may come without an API.</remarks>
internal sealed class HostUpgrade(HostTarget target, RolloutScope scope, ApiClient? api, ISteps steps, TimeProvider time)
{
    private readonly UnconfirmedChange _change = new(target.Host, target.Daemon, time);

    private string Name => target.Host.Name;

    /// <returns>False if it was done already.</returns>
    /// <exception cref="ClusterException">Something did not become healthy; says what became of the host.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        var changes = target.Plan(new Dictionary<(string, string), string>()).Where(c => c.IsNeeded).ToList();
        // Pods depend on nothing that another version of Kubernetes restarts.
        var options = target.Turn with { Drains = target.Turn.Drains && !changes.TrueForAll(IsOnlyOfVersion) };
        var turn = target.IsNode ? new HostTurn(api!, Name, options, steps, time) : null;
        var wasCordoned = turn is not null && await turn.IsUnderWayAsync(cancel);
        var isUnderWay = _change.Journal.IsOpen || wasCordoned;
        if (changes.Count == 0 && !isUnderWay)
            return false;
        var node = target.IsNode ? await api!.Resources<V1Node>().FindAsync(null, Name, cancel) : null;
        var health = new DaemonHealth(target, scope, api, time) { NeedsPodNetwork = node?.LacksPodNetwork != true };
        _change.Begin();
        var isHealthy = false;
        try
        {
            await (turn?.RunAsync(ChangeAsync, cancel) ?? ChangeAsync());
            return true;
        }
        catch (Exception failed) when (!isHealthy && ChangeFailure.Is(failed, cancel))
        {
            var cordoning = wasCordoned || options.Drains ? turn : null;
            throw new ClusterException($"{Name}: {failed.ApiMessage}; {await UndoAsync(health, cordoning, cancel)}")
            {
                Hint = (failed as ClusterException)?.Hint,
            };
        }
        finally
        {
            if (isHealthy && !options.AwaitsConfirmation)
                _change.Confirm();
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
        }
    }

    private static bool IsOnlyOfVersion(ComponentChange change) => change.Differences is [{ Kind: ChangeKind.KubernetesVersion }];

    private async Task<string> ManifestsAsync(CancellationToken cancel)
    {
        await PrepareAsync(cancel);
        var rollout = _change.RolloutIn(scope);
        var taken = await rollout.RunAsync((component, _) => new StaticPodRenderer(target.Spec()).Manifest(component), cancel);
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

    /// <param name="cordoning">The turn that has cordoned the node; null if none has.</param>
    /// <returns>How the host is now.</returns>
    private async Task<string> UndoAsync(DaemonHealth health, HostTurn? cordoning, CancellationToken cancel)
    {
        var undone = await _change.PutBackAsync(scope, steps, cancel);
        if (!undone.IsWhole)
            return $"{Name} is not wholly undone{(cordoning is null ? "" : ", and stays cordoned")}: {undone.ManifestError}";
        if ((undone.ManifestError ?? await ChangeFailure.OfAsync(() => health.WaitAsync(cancel), cancel)) is { } error)
        {
            var state = undone.Back.Count == 0 ? $"nothing of {Name} could be put back" : undone.Sentence;
            return $"{state}, and it is not well{(cordoning is null ? "" : ", so it stays cordoned")}: {undone.DaemonError ?? error}";
        }
        if (cordoning is not null)
            await cordoning.GiveUpAsync();
        _change.Journal.Close();
        return undone.Back.Count == 0 ? undone.Sentence : $"{undone.Sentence}, and it is healthy again";
    }
}
