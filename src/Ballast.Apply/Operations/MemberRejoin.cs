using Ballast.Admin;
using Ballast.Apply.Machines;

namespace Ballast.Apply.Operations;

/// <summary>Gives hosts new members of the quorum that has the right data, and then starts the API servers that were stopped.</summary>
internal sealed class MemberRejoin(ClusterMachines machines, RestoreHosts hosts, ISteps steps, TimeProvider time)
{
    /// <param name="quorum">For a host of etcd, which has no API to ask: the members that it remembers may have the old data.</param>
    public Task ReplaceAsync(Machine host, IEnumerable<string> quorum, CancellationToken cancel) =>
        steps.RunAsync(
            $"Replace the member of {host.Name}",
            async token =>
            {
                if (!await RestoreHosts.IsSetUpAsync(host, token))
                    throw new ClusterException($"{host.Name} is empty") { Hint = $"join it again: ballast apply{machines.Flags}" };
                await host.Ballast.ChangeAsync(["etcd", "replace", .. quorum.Select(url => $"--join={url}")], steps, time, token);
                return "";
            },
            cancel
        );

    /// <returns>Whether anything was changed.</returns>
    public async Task<bool> RejoinAsync(Machine first, CancellationToken cancel)
    {
        var members = await RestoreHosts.MembersAsync(first, cancel);
        var any = false;
        // Hosts that were given up can come back as a quorum of their own.
        if (hosts.Clients is { AreHeld: true } && members.Max(member => member.Revision) < hosts.Clients.Revision)
            throw new ClusterException($"the quorum of {first.Name} has older data than another host, which is at {hosts.Clients.Revision}")
            {
                Hint = "finish the restore with the command that began it",
            };
        foreach (var host in hosts.Members.Where(host => !members.Any(member => RestoreHosts.IsVoter(member, host))))
        {
            if (hosts.Dead.TryGetValue(host, out var unreachable))
                steps.Warn($"{unreachable}. If it comes back, it has the old data: ballast etcd replace {host.Name}{machines.Flags}");
            else if (!await RestoreHosts.IsSetUpAsync(host, cancel))
                steps.Warn($"{host.Name} is empty. To join it again: ballast apply{machines.Flags}");
            else
            {
                await JoinAsync(host, first, cancel);
                any = true;
            }
        }
        if (hosts.Clients is { AreHeld: true })
        {
            var now = await RestoreHosts.MembersAsync(first, cancel);
            var voters = hosts.Members.Where(host => now.Any(member => RestoreHosts.IsVoter(member, host)));
            await hosts.Clients.StartAsync(voters, await HostJournals.FinishedAsync(first, cancel), cancel);
            any = true;
        }
        return any;
    }

    private async Task JoinAsync(Machine host, Machine first, CancellationToken cancel)
    {
        try
        {
            // While API servers run, the right quorum is theirs.
            await ReplaceAsync(
                host,
                hosts.Clients is { AreHeld: true } ? [EtcdClients.UrlOf(first)] : hosts.Clients?.Servers ?? [],
                cancel
            );
        }
        catch (ClusterException refusal) when (refusal.Code == MessageCodes.MemberHealthy)
        {
            // The command of an interrupted run may have finished meanwhile. Or the host is healthy in another quorum.
            if (!(await RestoreHosts.MembersAsync(first, cancel)).Any(member => RestoreHosts.IsVoter(member, host)))
                throw;
        }
    }
}
