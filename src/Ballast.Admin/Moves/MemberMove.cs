using System.Diagnostics;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.SelfRepair;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.Moves;

/// <summary>
/// Gives etcd's members their new peer URLs. That takes a quorum, and members find each other only by those URLs. So each moved member
/// first runs behind a <see cref="PeerProxy"/>. Unlike <c>--force-new-cluster</c>, that drops no entry of any log (decision 78).
/// </summary>
/// <param name="host">At its new address. Its kubelet and its etcd are stopped.</param>
internal sealed class MemberMove(Host host, NewAddresses addresses, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly HostPaths _paths = host.Paths;

    private string Log => _paths.DaemonLog("etcd-move");

    public static MemberManifest? ManifestOn(HostPaths paths) =>
        File.Exists(paths.Manifest("etcd")) ? new(File.ReadAllText(paths.Manifest("etcd")), paths) : null;

    /// <summary>Does nothing if the copy is there.</summary>
    public async Task CopyDataAsync(string folder, CancellationToken cancel)
    {
        if (EtcdDataFolders.HasData(folder))
            return;
        var manifest = ManifestOn(_paths)!;
        var partial = Path.Combine(folder, "partial");
        AtomicFile.Folder(folder);
        await CopyAsync(EtcdDataFolders.DataIn(manifest.DataDir), partial);
        if (manifest.WalDir is { } log)
            await CopyAsync(log, Path.Combine(partial, "wal"));
        AtomicFile.SyncAll();
        Directory.Move(partial, EtcdDataFolders.DataIn(folder));

        async Task CopyAsync(string from, string to)
        {
            var copy = new ProcessSpec("cp", "-aLT", from, to) { Timeout = TimeSpan.FromHours(1) };
            if ((await copy.RunAsync(cancel)).Failure is not { } failure)
                return;
            Directory.Delete(folder, recursive: true);
            throw new ClusterException($"etcd's data cannot be copied to {folder}: {failure}");
        }
    }

    public Task StopAsync(CancellationToken cancel) =>
        new HostProcesses(_paths).StopDaemonAsync("etcd", TimeSpan.FromSeconds(20), time, cancel);

    /// <summary>Each member updates all URLs. So one that has finished, and runs without the proxy, reaches those that are late.</summary>
    /// <returns>False if the member has exited, and the others know its new URL all the same.</returns>
    /// <exception cref="ClusterException">The member exits while the others have no quorum, or there is none in time.</exception>
    public async Task<bool> UpdatePeerUrlsAsync(CancellationToken cancel)
    {
        await using var proxy = new PeerProxy(addresses);
        using var process = Start(proxy.Url);
        try
        {
            var poll = new Poll(TimeSpan.FromMilliseconds(500), Timeout, time);
            while (await TryUpdateAsync(cancel) is { } obstacle)
            {
                // One from a backup of its machine has forgotten entries that it had acknowledged, and panics when the leader says so.
                if (process.HasExited && await TryUpdateThroughOthersAsync(cancel))
                    return false;
                if (process.HasExited)
                    throw new ClusterException($"etcd has exited with {process.ExitCode}") { Hint = $"see {Log}" };
                if (!await poll.NextAsync(cancel))
                    throw new ClusterException($"etcd had no quorum at the new addresses {poll.Within}: {obstacle}")
                    {
                        Hint = $"most members must run, and reach each other's port 2380; see {Log}",
                    };
            }
            return true;
        }
        finally
        {
            await StopAsync(CancellationToken.None);
        }
    }

    /// <returns>Null once this member knows all new URLs, or else why it does not.</returns>
    private async Task<string?> TryUpdateAsync(CancellationToken cancel)
    {
        using var own = ClusterEtcd.Connect([host], time);
        // One that is far behind needs a snapshot, which the leader sends to its peer URL. So the others are asked too.
        using var all = own.For(addresses.Members.Select(address => new Uri($"https://{address.WithPort(2379)}")));
        try
        {
            foreach (var (id, address) in Outdated(await all.Members.ListAsync(cancel)))
                await all.Members.UpdateAsync(id, $"https://{address.WithPort(2380)}", cancel);
            await own.KeyValues.CurrentRevisionAsync(cancel);
            return Outdated(await own.Members.ListAsync(cancel)).Any() ? "its member still lists an old address" : null;
        }
        catch (EtcdException failed)
        {
            return failed.Message;
        }
    }

    private async Task<bool> TryUpdateThroughOthersAsync(CancellationToken cancel)
    {
        var urls = addresses.Members.Except([$"{host.Address}"]).Select(address => new Uri($"https://{address.WithPort(2379)}")).ToList();
        if (urls is [])
            return false;
        using var others = ClusterEtcd.Connect(urls, _paths, time);
        try
        {
            foreach (var (id, address) in Outdated(await others.Members.ListCurrentAsync(cancel)))
                await others.Members.UpdateAsync(id, $"https://{address.WithPort(2380)}", cancel);
            return true;
        }
        catch (EtcdException)
        {
            return false; // The caller reports the member's exit, which is the cause.
        }
    }

    private IEnumerable<(ulong Id, string Address)> Outdated(IEnumerable<EtcdMember> members) =>
        from member in members
        let listed = new Uri(member.PeerUrls[0]).DnsSafeHost
        where addresses.Moved.ContainsKey(listed)
        select (member.Id, addresses.Of(listed));

    /// <summary>It counts as the host's, so a later run stops it if this one is killed.</summary>
    private Process Start(string proxy)
    {
        var pod = ManifestDifference.Read(_paths.Manifest("etcd"));
        var command = ManifestDifference.CommandOf(pod).ToList();
        return new ProcessSpec(
            "sh",
            ["-c", """exec "$@" >"$0" 2>&1""", Log, InstalledPrograms.Find(command[0]) ?? command[0], .. command.Skip(1)]
        )
        {
            Environment = variables =>
            {
                foreach (var variable in pod.Spec.Containers[0].Env ?? [])
                    variables[variable.Name] = variable.Value;
                variables[HostProcesses.Marker] = _paths.Root;
                (variables["HTTPS_PROXY"], variables["NO_PROXY"]) = (proxy, string.Join(',', addresses.Members));
            },
        }.Start();
    }
}
