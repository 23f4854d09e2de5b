using System.Text.Json;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Apply.Ssh;
using Ballast.Backups;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Operations;

/// <summary>
/// Restores or recovers the etcd of machines: one host becomes a quorum of one, and then every other member is replaced in turn.
/// </summary>
/// <remarks>
/// A snapshot is uploaded under a name of its own, and stays until all members are back. While the host's journal names that file, the same
/// command continues and does not restore again, which would lose what has been written since.
/// </remarks>
public sealed class MachineRestore(ClusterMachines machines, ISteps steps, TimeProvider time)
{
    private const string Unfinished = RestoreJournals.UnfinishedName;
    private const string Finished = RestoreJournals.LastName;

    private static readonly string[] Recover = ["etcd", "recover", "--from"];
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web);

    private IReadOnlyDictionary<SshHost, string> _dead = new Dictionary<SshHost, string>();

    /// <summary>Null with stacked etcd, where each API server restarts with its own member.</summary>
    private EtcdClients? _clients;

    /// <summary>Receives the lines of the plan; returning false aborts. Null if the user has said yes already.</summary>
    public required Func<IReadOnlyList<string>, bool>? Confirm { get; init; }

    /// <summary>See <see cref="SnapshotInput"/>.</summary>
    public bool SkipHashCheck { get; init; }

    /// <inheritdoc cref="SnapshotInput.KeyFile"/>
    public string? KeyFile { get; init; }

    /// <summary>Finishes a restore that was begun with another snapshot: a target's newest backup changes between runs.</summary>
    internal bool ContinuesAny { get; init; }

    private IReadOnlyList<SshHost> EtcdHosts => [.. machines.Hosts.Where(host => host.Entry.Role == ClusterFileRole.Etcd)];

    /// <summary>The hosts that can become the quorum of one.</summary>
    private IReadOnlyList<SshHost> Founders => EtcdHosts.Count > 0 ? EtcdHosts : machines.ControlPlanes;

    private IReadOnlyList<SshHost> Members => [.. Founders, .. machines.Hosts.Where(host => host.Entry.Role == ClusterFileRole.Witness)];

    /// <param name="snapshot">A file on this machine, or the name of a backup on the control planes.</param>
    /// <returns>False if nothing was touched.</returns>
    public async Task<bool> RestoreAsync(string snapshot, CancellationToken cancel)
    {
        await ConnectAsync(cancel);
        return await FromSnapshotAsync(["etcd", "snapshot", "restore"], snapshot, cancel);
    }

    /// <param name="from">A host whose data to use, or a snapshot as above.</param>
    /// <returns>False if nothing was touched.</returns>
    public async Task<bool> RecoverAsync(string from, CancellationToken cancel)
    {
        await ConnectAsync(cancel);
        if (await machines.FindAsync(from, cancel) is not { } host)
            return File.Exists(from) || MachineSnapshots.IsName(from)
                ? await FromSnapshotAsync(Recover, from, cancel)
                : throw new ClusterException(
                    $"\"{from}\" is neither a snapshot nor a host: choose from {ClusterMachines.Names(Founders)}",
                    2
                );
        RequireMember(host);
        if (_dead.TryGetValue(host, out var silence))
            throw new ClusterException(silence);
        var before = await JournalAsync(host, Finished, cancel);
        if (!await RunConfirmedAsync(host, [.. Recover, host.Name], from, cancel))
            return false;
        return await RejoinAsync(host, cancel) || before?.Id != (await JournalAsync(host, Finished, cancel))?.Id;
    }

    /// <summary>Gives one host a new member.</summary>
    public async Task ReplaceAsync(SshHost host, CancellationToken cancel)
    {
        RequireOwnEtcd();
        RequireMember(host);
        if (EtcdHosts.Count > 0)
            await ConnectAsync(cancel);
        if (_clients is { AreHeld: true })
            throw new ClusterException("a restore was interrupted: finish it first, with the command that began it");
        await ReplaceAsync(host, _clients?.Servers ?? [], cancel);
        if (_clients?.Servers.Contains(EtcdClients.UrlOf(host)) == false)
            steps.Warn($"the API servers do not use {host.Name} yet: ballast apply{machines.Flags}");
    }

    /// <param name="quorum">For a host of etcd, which has no API to ask: the members that it remembers may have the old data.</param>
    private Task ReplaceAsync(SshHost host, IEnumerable<string> quorum, CancellationToken cancel) =>
        steps.RunAsync(
            $"Replace the member of {host.Name}",
            async token =>
            {
                if (!await IsSetUpAsync(host, token))
                    throw new ClusterException($"{host.Name} is empty") { Hint = $"join it again: ballast apply{machines.Flags}" };
                await new HostBallast(host).ChangeAsync(["etcd", "replace", .. quorum.Select(url => $"--join={url}")], steps, time, token);
                return "";
            },
            cancel
        );

    private void RequireOwnEtcd()
    {
        if (machines.File.Cluster.ExternalEtcd is not null && EtcdHosts.Count == 0)
            throw new ClusterException("etcd is external, and the file has no host of the role etcd, so this command does not change it", 2)
            {
                Hint = ExternalEtcdHost.OwnersPart,
            };
    }

    private void RequireMember(SshHost host)
    {
        if (!Members.Contains(host))
            throw new ClusterException($"{host.Name} has no etcd member: choose from {ClusterMachines.Names(Members)}", 2);
    }

    private async Task ConnectAsync(CancellationToken cancel)
    {
        RequireOwnEtcd();
        var hosts = Members.Union(machines.ControlPlanes).ToList();
        _dead = await ClusterMachines.ConnectAsync(hosts, cancel);
        if (EtcdHosts.Count == 0)
            return;
        List<SshHost> setUp = [];
        foreach (var host in hosts.Except(_dead.Keys))
        {
            if (await IsSetUpAsync(host, cancel))
                setUp.Add(host);
        }
        _clients = new(machines, steps);
        await _clients.InspectAsync(setUp, cancel);
        if (_clients.AreHeld)
            steps.Warn("an interrupted restore has stopped the API servers: they start when it is finished");
    }

    private async Task<bool> FromSnapshotAsync(string[] command, string snapshot, CancellationToken cancel)
    {
        using var local = await new MachineSnapshots(machines).FetchAsync(snapshot, cancel);
        var (host, path) = await new SnapshotInput(local.Path, SkipHashCheck) { KeyFile = KeyFile }.UseAsync(
            Path.GetTempPath(),
            async plain =>
            {
                var prefix = $"{plain.Sha256[..16]}-";
                return await BegunAsync(ContinuesAny ? "" : prefix, cancel) ?? await UploadAsync(plain.Path, prefix, cancel);
            },
            cancel
        );
        var isConfirmed = true;
        try
        {
            if (!await NamesAsync(host, Finished, path, cancel))
                isConfirmed = await RunConfirmedAsync(host, [.. command, path], snapshot, cancel);
        }
        catch (ClusterException)
        {
            await DiscardUnusedAsync(host, path, cancel);
            throw;
        }
        // A quorum may have come back by itself since an interrupted recovery stopped the API servers.
        if (await DiscardUnusedAsync(host, path, cancel) && !(isConfirmed && _clients is { AreHeld: true }))
            return false;
        await RejoinAsync(host, cancel);
        return true;
    }

    private async Task<(SshHost, string)?> BegunAsync(string prefix, CancellationToken cancel)
    {
        foreach (var host in Founders.Except(_dead.Keys))
        {
            var journal = await JournalAsync(host, Unfinished, cancel) ?? await JournalAsync(host, Finished, cancel);
            if (
                journal?.From.StartsWith(Path.Combine(Uploads(host), prefix), StringComparison.Ordinal) == true
                && (await host.RunAsync(new("test", "-f", journal.From), cancel)).ExitCode == 0
            )
            {
                steps.Warn($"continuing the restore of this snapshot that was begun on {host.Name} ({journal.Id})");
                return (host, journal.From);
            }
        }
        return null;
    }

    private async Task<(SshHost, string)> UploadAsync(string file, string prefix, CancellationToken cancel)
    {
        var host = await ChooseAsync(cancel);
        var path = Path.Combine(Uploads(host), $"{prefix}{Guid.NewGuid():N}.db");
        await steps.RunAsync(
            $"Copy the snapshot to {host.Name}",
            async token =>
            {
                await ForgetUploadsAsync(token);
                await using var content = File.OpenRead(file);
                await host.WriteFileAsync(path, content, AtomicFile.Secret, token);
                return $"{content.Length >> 10}Ki";
            },
            cancel
        );
        return (host, path);
    }

    /// <summary>Only a healthy member can take the others out of a quorum that still holds.</summary>
    private async Task<SshHost> ChooseAsync(CancellationToken cancel)
    {
        SshHost? first = null;
        foreach (var host in Founders.Except(_dead.Keys))
        {
            if (!await IsSetUpAsync(host, cancel))
                continue;
            if ((await HostAnswer.OfAsync(host, MembersAsync, cancel)).Value?.Any(m => m.Healthy && IsVoter(m, host)) == true)
                return host;
            first ??= host;
        }
        return first
            ?? throw new ClusterException(
                string.Join(
                    "\n  ",
                    _dead.Values.Prepend($"no {(_clients is null ? "control plane" : "host of etcd")} is left that is set up")
                )
            )
            {
                Hint = $"build the cluster on new machines: ballast apply{machines.Flags} --restore-from TARGET",
            };
    }

    /// <summary>The host's command shows its plan and stops, unless it is told <c>--yes</c> or has nothing to ask.</summary>
    private async Task<bool> RunConfirmedAsync(SshHost host, string[] command, string from, CancellationToken cancel)
    {
        var ballast = new HostBallast(host);
        string[] arguments = [.. command, .. _clients is null ? [] : await _clients.DescribeToAsync(host, Uploads(host), cancel)];
        // The API servers do not stop for a snapshot that would be refused.
        if ((Confirm is not null || _clients is not null) && await JournalAsync(host, Unfinished, cancel) is null)
        {
            var shown = await ballast.RunUnlockedAsync(arguments, steps, time, cancel);
            if (shown.Error?.Code != MessageCodes.NotConfirmed)
                return shown.ExitCode == 0 ? true : throw ballast.Failure(shown);
            if (Confirm is not null && !Confirm(RestorePrompt.LinesOf(shown, host.Name, command[^1], from)))
                return false;
        }
        var (before, wereHeld) = (await JournalAsync(host, Finished, cancel), _clients?.AreHeld);
        try
        {
            if (_clients is not null)
                await _clients.HoldAsync($"ballast {string.Join(' ', command[..^1])}", from, cancel);
            await steps.RunAsync(
                $"Make {host.Name} a quorum of one",
                async token =>
                {
                    await ballast.ChangeAsync([.. arguments, "--yes"], steps, time, token);
                    return "";
                },
                cancel
            );
        }
        catch (ClusterException) when (wereHeld == false)
        {
            if (await JournalAsync(host, Unfinished, cancel) is null && (await JournalAsync(host, Finished, cancel))?.Id == before?.Id)
                await _clients!.ReleaseAsync(cancel);
            throw;
        }
        return true;
    }

    /// <returns>Whether anything was changed.</returns>
    private async Task<bool> RejoinAsync(SshHost first, CancellationToken cancel)
    {
        var (members, any) = (await MembersAsync(first, cancel), false);
        // Hosts that were given up can come back as a quorum of their own.
        if (_clients is { AreHeld: true } && members.Max(member => member.Revision) < _clients.Revision)
            throw new ClusterException($"the quorum of {first.Name} has older data than another host, which is at {_clients.Revision}")
            {
                Hint = "finish the restore with the command that began it",
            };
        foreach (var host in Members.Where(host => !members.Any(member => IsVoter(member, host))))
        {
            if (_dead.TryGetValue(host, out var silence))
                steps.Warn($"{silence}. If it comes back, it has the old data: ballast etcd replace {host.Name}{machines.Flags}");
            else if (!await IsSetUpAsync(host, cancel))
                steps.Warn($"{host.Name} is empty. To join it again: ballast apply{machines.Flags}");
            else
            {
                await JoinAsync(host, first, cancel);
                any = true;
            }
        }
        if (_clients is { AreHeld: true })
        {
            var now = await MembersAsync(first, cancel);
            var voters = Members.Where(host => now.Any(member => IsVoter(member, host)));
            await _clients.StartAsync(voters, await JournalAsync(first, Finished, cancel), cancel);
            any = true;
        }
        await ForgetUploadsAsync(cancel);
        return any;
    }

    private async Task JoinAsync(SshHost host, SshHost first, CancellationToken cancel)
    {
        try
        {
            // While API servers run, the right quorum is theirs.
            await ReplaceAsync(host, _clients is { AreHeld: true } ? [EtcdClients.UrlOf(first)] : _clients?.Servers ?? [], cancel);
        }
        catch (ClusterException refusal) when (refusal.Code == MessageCodes.MemberHealthy)
        {
            // The command of an interrupted run may have finished meanwhile. Or the host is healthy in another quorum.
            if (!(await MembersAsync(first, cancel)).Any(member => IsVoter(member, host)))
                throw;
        }
    }

    /// <summary>After this, no earlier restore passes for one that is to be continued.</summary>
    private async Task ForgetUploadsAsync(CancellationToken cancel)
    {
        foreach (var host in Founders.Except(_dead.Keys))
        {
            if (await JournalAsync(host, Unfinished, cancel) is not null)
                continue;
            if ((await host.RunAsync(new("rm", "-rf", Uploads(host)), cancel)).Failure is { } failure)
                throw new ClusterException($"{host.Name}: {failure}");
        }
    }

    /// <returns>True if no restore was made from it.</returns>
    private static async Task<bool> DiscardUnusedAsync(SshHost host, string path, CancellationToken cancel)
    {
        if (await NamesAsync(host, Unfinished, path, cancel) || await NamesAsync(host, Finished, path, cancel))
            return false;
        await host.DeleteFileAsync(path, cancel);
        return true;
    }

    private static bool IsVoter(MemberStatus member, SshHost host) =>
        !member.Learner
        && Uri.TryCreate(member.PeerUrl, UriKind.Absolute, out var peer)
        && peer.DnsSafeHost == host.Entry.Address.ToString();

    private static Task<MemberStatus[]> MembersAsync(SshHost host, CancellationToken cancel) =>
        new HostBallast(host).AskAsync<MemberStatus[]>(["etcd", "member", "list"], cancel);

    private static async Task<bool> IsSetUpAsync(SshHost host, CancellationToken cancel) =>
        await host.ReadFileAsync(host.Paths.KubeletConfig, cancel) is not null;

    private static async Task<bool> NamesAsync(SshHost host, string journal, string path, CancellationToken cancel) =>
        (await JournalAsync(host, journal, cancel))?.From == path;

    private static async Task<RestoreJournal?> JournalAsync(SshHost host, string name, CancellationToken cancel) =>
        await host.ReadFileAsync(Path.Combine(host.Paths.RestoreFolder, name), cancel) is { } json
            ? JsonSerializer.Deserialize<RestoreJournal>(json, Json)
            : null;

    /// <summary>Below the folder that <c>reset</c> deletes.</summary>
    private static string Uploads(SshHost host) => Path.Combine(host.Paths.RestoreFolder, "uploads");
}
