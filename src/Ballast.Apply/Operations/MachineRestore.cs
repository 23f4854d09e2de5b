using Ballast.Admin;
using Ballast.Apply.Machines;
using Ballast.Backups;

namespace Ballast.Apply.Operations;

/// <summary>
/// Restores or recovers the etcd of machines: one host becomes a quorum of one, and then every other member is replaced in turn.
/// </summary>
/// <remarks>The same command continues one that was interrupted: see <see cref="SnapshotUploads"/>.</remarks>
public sealed class MachineRestore
{
    private static readonly string[] Recover = ["etcd", "recover", "--from"];

    private readonly ClusterMachines _machines;
    private readonly ISteps _steps;
    private readonly TimeProvider _time;
    private readonly RestoreHosts _hosts;
    private readonly SnapshotUploads _uploads;
    private readonly MemberRejoin _members;

    public MachineRestore(ClusterMachines machines, ISteps steps, TimeProvider time)
    {
        _machines = machines;
        _steps = steps;
        _time = time;
        _hosts = new(machines, steps);
        _uploads = new(_hosts, steps);
        _members = new(machines, _hosts, steps, time);
    }

    /// <summary>Receives the lines of the plan; returning false aborts. Null if the user has said yes already.</summary>
    public required Func<IReadOnlyList<string>, bool>? Confirm { get; init; }

    /// <summary>See <see cref="SnapshotInput"/>.</summary>
    public bool SkipHashCheck { get; init; }

    /// <inheritdoc cref="SnapshotInput.KeyFile"/>
    public string? KeyFile { get; init; }

    /// <summary>Finishes a restore that was begun with another snapshot: a target's newest backup changes between runs.</summary>
    internal bool ContinuesAny { get; init; }

    /// <param name="snapshot">A file on this machine, or the name of a backup on the control planes.</param>
    /// <returns>False if nothing was touched.</returns>
    public async Task<bool> RestoreAsync(string snapshot, CancellationToken cancel)
    {
        await _hosts.ConnectAsync(cancel);
        return await FromSnapshotAsync(["etcd", "snapshot", "restore"], snapshot, cancel);
    }

    /// <param name="from">A host whose data to use, or a snapshot as above.</param>
    /// <returns>False if nothing was touched.</returns>
    public async Task<bool> RecoverAsync(string from, CancellationToken cancel)
    {
        await _hosts.ConnectAsync(cancel);
        if (await _machines.FindAsync(from, cancel) is not { } host)
            return File.Exists(from) || MachineSnapshots.IsName(from)
                ? await FromSnapshotAsync(Recover, from, cancel)
                : throw new ClusterException(
                    $"\"{from}\" is neither a snapshot nor a host: choose from {ClusterMachines.Names(_hosts.Founders)}",
                    2
                );
        _hosts.RequireMember(host);
        if (_hosts.Dead.TryGetValue(host, out var unreachable))
            throw new ClusterException(unreachable);
        var before = await HostJournals.FinishedAsync(host, cancel);
        if (!await RunConfirmedAsync(host, [.. Recover, host.Name], from, cancel))
            return false;
        return await RejoinAsync(host, cancel) || before?.Id != (await HostJournals.FinishedAsync(host, cancel))?.Id;
    }

    /// <summary>Gives one host a new member.</summary>
    public async Task ReplaceAsync(Machine host, CancellationToken cancel)
    {
        _hosts.RequireOwnEtcd();
        _hosts.RequireMember(host);
        if (_hosts.EtcdHosts.Count > 0)
            await _hosts.ConnectAsync(cancel);
        if (_hosts.Clients is { AreHeld: true })
            throw new ClusterException("a restore was interrupted: finish it first, with the command that began it");
        await _members.ReplaceAsync(host, _hosts.Clients?.Servers ?? [], cancel);
        if (_hosts.Clients?.Servers.Contains(EtcdClients.UrlOf(host)) == false)
            _steps.Warn($"the API servers do not use {host.Name} yet: ballast apply{_machines.Flags}");
    }

    private async Task<bool> FromSnapshotAsync(string[] command, string snapshot, CancellationToken cancel)
    {
        using var local = await new MachineSnapshots(_machines).FetchAsync(snapshot, cancel);
        var (host, path) = await new SnapshotInput(local.Path, SkipHashCheck) { KeyFile = KeyFile }.UseAsync(
            Path.GetTempPath(),
            async plain =>
            {
                var prefix = $"{plain.Sha256[..16]}-";
                return await _uploads.BegunAsync(ContinuesAny ? "" : prefix, cancel)
                    ?? await _uploads.UploadAsync(plain.Path, prefix, cancel);
            },
            cancel
        );
        var isConfirmed = true;
        try
        {
            if ((await HostJournals.FinishedAsync(host, cancel))?.From != path)
                isConfirmed = await RunConfirmedAsync(host, [.. command, path], snapshot, cancel);
        }
        catch (ClusterException)
        {
            await SnapshotUploads.DiscardUnusedAsync(host, path, cancel);
            throw;
        }
        // A quorum may have come back by itself since an interrupted recovery stopped the API servers.
        if (await SnapshotUploads.DiscardUnusedAsync(host, path, cancel) && !(isConfirmed && _hosts.Clients is { AreHeld: true }))
            return false;
        await RejoinAsync(host, cancel);
        return true;
    }

    /// <summary>The host's command shows its plan and stops, unless it is told <c>--yes</c> or has nothing to ask.</summary>
    private async Task<bool> RunConfirmedAsync(Machine host, string[] command, string from, CancellationToken cancel)
    {
        var ballast = host.Ballast;
        string[] arguments =
        [
            .. command,
            .. _hosts.Clients is null ? [] : await _hosts.Clients.DescribeToAsync(host, SnapshotUploads.FolderOn(host), cancel),
        ];
        // The API servers do not stop for a snapshot that would be refused.
        if ((Confirm is not null || _hosts.Clients is not null) && await HostJournals.UnfinishedAsync(host, cancel) is null)
        {
            var shown = await ballast.RunUnlockedAsync(arguments, _steps, _time, cancel);
            if (shown.Error?.Code != MessageCodes.NotConfirmed)
                return shown.ExitCode == 0 ? true : throw ballast.Failure(shown);
            if (Confirm is not null && !Confirm(RestorePrompt.LinesOf(shown, host.Name, command[^1], from)))
                return false;
        }
        var before = await HostJournals.FinishedAsync(host, cancel);
        var wereHeld = _hosts.Clients?.AreHeld;
        try
        {
            if (_hosts.Clients is not null)
                await _hosts.Clients.HoldAsync($"ballast {string.Join(' ', command[..^1])}", from, cancel);
            await _steps.RunAsync(
                $"Make {host.Name} a quorum of one",
                async token =>
                {
                    await ballast.ChangeAsync([.. arguments, "--yes"], _steps, _time, token);
                    return "";
                },
                cancel
            );
        }
        catch (ClusterException) when (wereHeld == false)
        {
            if (
                await HostJournals.UnfinishedAsync(host, cancel) is null
                && (await HostJournals.FinishedAsync(host, cancel))?.Id == before?.Id
            )
                await _hosts.Clients!.ReleaseAsync(cancel);
            throw;
        }
        return true;
    }

    /// <returns>Whether anything was changed.</returns>
    private async Task<bool> RejoinAsync(Machine first, CancellationToken cancel)
    {
        var changed = await _members.RejoinAsync(first, cancel);
        await _uploads.ForgetAsync(cancel);
        return changed;
    }
}
