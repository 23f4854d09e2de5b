using System.Collections.Concurrent;
using System.Text.Json;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Backups.Copies;
using Ballast.Client;
using Ballast.ComponentBase.Supervision;
using Ballast.Etcd;
using Ballast.Laboratory.Rehearsals.Checks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>
/// The rehearsal itself. The state is read four times, and each is compared with the one before:
/// <code>
/// the backup → restored: this build, the old version → upgraded → taken back
/// </code>
/// Nothing is stopped or removed here: the namespaces end with this process.
/// </summary>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class IsolatedRehearsal(RehearsalFolder folder, string program, ISteps steps, TimeProvider time)
{
    private readonly List<Finding> _findings = [];
    private readonly List<string> _notChecked = [];

    /// <summary>Leaves the report in the folder, or why there is none.</summary>
    /// <exception cref="ClusterException">This process is not isolated.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        var request = folder.Find<RehearsalRequest>();
        Isolation.Require(request?.OuterNetwork);
        try
        {
            folder.Write(await RehearseAsync(request!, cancel));
        }
        catch (ClusterException failed)
        {
            folder.Write(new RehearsalFailure(failed.Message, failed.Hint, failed.ExitCode));
        }
        catch (Exception failed)
            when (!cancel.IsCancellationRequested
                && (failed.IsApiFailure || failed is EtcdException or JsonException or OperationCanceledException)
            )
        {
            folder.Write(new RehearsalFailure($"the copy does not work: {failed.ApiMessage}", null, 1));
        }
    }

    private async Task<RehearsalReport> RehearseAsync(RehearsalRequest request, CancellationToken cancel)
    {
        var snapshot = await SnapshotCopy.OpenAsync(folder.Snapshot, cancel);
        var backup = await ReadBackupAsync(snapshot, cancel);
        var current = CopiedConfiguration.In(backup, snapshot.BehindKms);
        var wanted = request.ToChange().On(current);
        _findings.AddRange(ObjectChecks.Unreadable(backup, snapshot.BehindKms));
        _notChecked.AddRange(OutOfReach.Of(backup, snapshot.BehindKms, [current, wanted]));

        using var copy = new ClusterCopy(folder, snapshot, backup, current, program, time);
        await steps.RunAsync("Restore it into an isolated cluster", copy.UpAsync, cancel);
        await using var nodes = new Supervisor(NullLogger.Instance, cancel);
        _ = nodes.Start("hollow nodes", new HollowNodes(copy.Api, backup, time).RunAsync);

        var restored = await ObserveAsync(copy, copy.Seed, Stage.Restored, cancel);
        var upgraded = restored;
        if (CopiedConfiguration.Differ(current, wanted) && await TryChangeAsync(copy, Stage.Upgraded, wanted, request.Force, cancel))
        {
            upgraded = await ObserveAsync(copy, restored, Stage.Upgraded, cancel);
            if (await TryChangeAsync(copy, Stage.TakenBack, current, force: false, cancel))
                await ObserveAsync(copy, upgraded, Stage.TakenBack, cancel);
        }
        _findings.AddRange(ObjectChecks.Invalid(restored, upgraded));
        _findings.AddRange(RemovedApis.InUse(restored, upgraded));
        await steps.RunAsync("Try the drains", token => DrainAsync(copy, backup, token), cancel);
        if (nodes.Failed.IsFaulted)
            await nodes.Failed;

        return new(
            $"{current.ServedVersion}",
            $"{wanted.ServedVersion}",
            backup.Items.Count,
            backup.Of("nodes").Count(),
            [.. _findings.Distinct().OrderByDescending(finding => finding.Breaks)],
            _notChecked
        );
    }

    private async Task<StoredState> ReadBackupAsync(SnapshotCopy snapshot, CancellationToken cancel)
    {
        StoredState backup = null!;
        await steps.RunAsync(
            "Read every object",
            async token =>
            {
                var keys = File.Exists(folder.Keys) ? folder.Keys : null;
                backup = await snapshot.ReadAsync(
                    program,
                    keys,
                    folder.Path,
                    api => StoredState.ReadAsync(api, snapshot.Revision, token),
                    time,
                    token
                );
                return $"{backup.Items.Count} objects";
            },
            cancel
        );
        return backup;
    }

    /// <summary>Waits for the controllers, and notes what they have done since <paramref name="before"/>.</summary>
    private async Task<StoredState> ObserveAsync(ClusterCopy copy, StoredState before, Stage stage, CancellationToken cancel)
    {
        StoredState after = null!;
        await steps.RunAsync(
            "Let the controllers settle",
            async token =>
            {
                if (await copy.SettleAsync(token) is { } restless)
                    _findings.Add(new("change", Breaks: true, "", "", $"{stage.When}, {restless}"));
                after = await before.ReadAgainAsync(copy.Api, validates: stage != Stage.TakenBack, token);
                return "";
            },
            cancel
        );
        _findings.AddRange(Rollouts.Between(before, after, stage));
        _findings.AddRange(ControllerChanges.Between(before, after, stage));
        return after;
    }

    /// <returns>False if the copy refused it, or did not survive it. That is a finding.</returns>
    private async Task<bool> TryChangeAsync(ClusterCopy copy, Stage stage, ClusterConfiguration to, bool force, CancellationToken cancel)
    {
        var (check, title) = stage == Stage.Upgraded ? ("upgrade", "Upgrade to") : ("way-back", "Go back to");
        var warnings = new ConcurrentQueue<string>();
        var isDone = false;
        await steps.RunAsync(
            $"{title} Kubernetes {to.ServedVersion}",
            async token =>
            {
                try
                {
                    await copy.ChangeAsync(to, force, new Substeps(warnings.Enqueue), token);
                    isDone = true;
                }
                catch (ClusterException failed)
                {
                    _findings.Add(new(check, Breaks: true, "", "", failed.Message.Replace($"{ClusterCopy.HostName}: ", "")));
                }
                return isDone ? "" : "failed";
            },
            cancel
        );
        _findings.AddRange(warnings.Select(warning => new Finding(check, Breaks: false, "", "", warning)));
        return isDone;
    }

    private async Task<string> DrainAsync(ClusterCopy copy, StoredState backup, CancellationToken cancel)
    {
        var drains = new BlockedDrains(copy.Api, backup, time);
        await drains.TryAsync(cancel);
        _findings.AddRange(drains.Findings.Concat(BarePods.In(backup, BallastVersion.Text)));
        _notChecked.AddRange(drains.NotChecked);
        return "";
    }
}
