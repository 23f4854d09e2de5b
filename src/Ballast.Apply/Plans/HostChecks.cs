using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Plans;

/// <summary>Finds what forbids a change, on all hosts at once.</summary>
internal sealed class HostChecks(Survey survey, Roster roster)
{
    /// <summary>What <c>join</c> accepts.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    public IEnumerable<string> Problems() =>
        Split() is { } split
            ? [split]
            : [.. survey.Hosts.SelectMany(host => Of(host).Select(problem => $"{host.Name}: {problem}")), .. SameNames(), .. OfCluster()];

    public static string Word(ClusterFileRole role) =>
        role switch
        {
            ClusterFileRole.ControlPlane => "control plane",
            ClusterFileRole.Etcd => "host of etcd",
            ClusterFileRole.Witness => "witness",
            _ => "worker",
        };

    private IEnumerable<string> Of(SurveyedHost host)
    {
        if (host.Facts is not { } facts)
            return host.IsDown && roster.Of(host) is not null ? [] : [host.Error];
        if (!facts.HasAddress)
            return [$"{host.Address} is not an address of this machine, {facts.HostName}"];
        // In the middle of a restore, members are missing and have data without a manifest.
        var problems = survey.RestoringEtcdHosts.Any(member => member == host || facts.Unfinished == Unfinished.RestoreData)
            ? []
            : facts.Problems;
        return Foreign(host, facts) is { } foreign
            ? [foreign]
            : [.. Renamed(host, facts), .. Moved(host, facts), .. Clock(host, facts), .. problems];
    }

    public string? Foreign(SurveyedHost host, HostFacts facts)
    {
        var hasDataOrKeys = facts.Etcd.HasMember || facts.Etcd.HasCaKey || facts.Setup?.Role == ClusterFileRole.ControlPlane;
        var reset = $"to take it out of that one, on it: {ResetAdvice.For(hasDataOrKeys)}";
        if (facts.Authorities.Count == 0 || survey.ClusterError is not null)
            return null;
        var begun = survey
            .Hosts.Where(h => (h.Role == ClusterFileRole.Etcd) == (host.Role == ClusterFileRole.Etcd))
            .FirstOrDefault(h => h.Facts?.Unfinished is not (null or Unfinished.Nothing or Unfinished.Join));
        // A restore gives etcd a CA of its own, which the backup does not know.
        if (survey is { Cluster: null, Restore: not null } && host.Role == ClusterFileRole.Etcd)
            return !facts.IsFinished && begun?.Facts!.Authorities.Intersect(facts.Authorities).Any() == true
                ? null
                : "it is left from an earlier etcd, whose data may be newer than the backup; run on it: ballast etcd snapshot save FILE, "
                    + "then ballast reset --force";
        if ((survey.Cluster?.Authorities ?? survey.Restore?.Authorities ?? begun?.Facts!.Authorities) is not { } own)
            return "it belongs to a cluster none of whose control planes is in the file; to bring that back from a backup, use "
                + $"--restore-from; {reset}";
        if (!own.Intersect(facts.Authorities).Any())
            return $"it belongs to another cluster, with another CA; {reset}";
        // A worker may outlive all control planes. A member of the old etcd must not.
        return survey is { Cluster: null, Restore: not null } && host != begun && host.Role != ClusterFileRole.Worker
            ? $"it is left from the cluster that is being restored; on it: {ResetAdvice.For(hasDataOrKeys, force: true)}"
            : null;
    }

    /// <summary>What <see cref="MovePlanner"/> has left: a host that has not finished joining, or a worker without a cluster.</summary>
    private static IEnumerable<string> Moved(SurveyedHost host, HostFacts facts)
    {
        if (facts.Setup is { } setup && setup.Address != host.Address)
            yield return $"it has joined at {setup.Address}: "
                + (
                    setup.Role == ClusterFileRole.Worker
                        ? $"run on it: ballast rejoin --address {host.Address}"
                        : $"on it, {ResetAdvice.For(hasDataOrKeys: true)}"
                );
    }

    public static IEnumerable<string> Renamed(SurveyedHost host, HostFacts facts)
    {
        const string Anew = "take it out of the file, apply with --prune=hosts, and add it again";
        if (facts.Setup is not { } setup)
            yield break;
        if (setup.Name != host.Name)
            yield return $"it has joined as {setup.Name}, and a host cannot change its name: {Anew}";

        if (facts.IsFinished && setup.Role != host.Role)
            yield return $"it is a {Word(setup.Role)}, and a host cannot change its role: {Anew}";
    }

    /// <summary>Against the control planes' median, since this machine's clock does not matter to the cluster.</summary>
    private IEnumerable<string> Clock(SurveyedHost host, HostFacts facts)
    {
        var clocks = survey
            .Hosts.Where(h => h is { Role: ClusterFileRole.ControlPlane, Facts: not null })
            .Select(h => h.ClockAhead)
            .Order()
            .ToList();
        if (facts.IsFinished || clocks.Count == 0)
            yield break;
        var ahead = host.ClockAhead - clocks[(clocks.Count - 1) / 2];
        if (ahead.Duration() >= ClockTolerance)
            yield return $"its clock is {ahead.Duration().TotalSeconds:0} s {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} the control "
                + "planes': keep it in sync with chrony or systemd-timesyncd";
    }

    public IEnumerable<string> SameNames() =>
        from host in survey.Hosts
        group host.Address by host.Name into same
        where same.Count() > 1
        select $"{string.Join(" and ", same)} are both called {same.Key}: give each a name in the file";

    public IEnumerable<string> OfCluster()
    {
        if (Split() is { } split)
            return [split];
        if (survey.ClusterError is { } error)
            return [$"no control plane can describe the cluster ({error}); if etcd has lost its quorum: ballast etcd recover"];
        if (survey.Cluster is not { } cluster)
            return OfNewCluster();
        if (cluster.Name != survey.Name)
            return [$"these hosts belong to the cluster \"{cluster.Name}\", but the file describes \"{survey.Name}\""];
        if (survey.Restore is { } backup && !backup.Authorities.Intersect(cluster.Authorities).Any())
            return [$"{backup.Name} is not a backup of the cluster that these hosts belong to: restore it onto empty machines"];
        return cluster.Problems;
    }

    /// <summary>All other facts then depend on who has answered. A host of another cluster is refused as that.</summary>
    private string? Split() =>
        EtcdHistory.Split(
            survey
                .Hosts.Where(host =>
                    host.Facts?.Authorities.Intersect(survey.Cluster?.Authorities ?? []).Any() == true || survey.NewerThan(host).Any()
                )
                .Select(host => (host.Name, host.Facts!.EtcdHistory))
        )
            is { } sides
            ? $"{EtcdHistory.SplitSummary} ({sides}): {EtcdHistory.SplitRemedy}"
            : null;

    private IEnumerable<string> OfNewCluster()
    {
        foreach (var host in survey.Hosts)
        {
            if (host.Facts?.Unfinished >= Unfinished.RestoreInit && survey.Restore is null)
                yield return $"{host.Name}: a restore was begun on it: run the command with --restore-from again";
            if (host.Facts is { IsFinished: true } && survey.Restore is { IsTest: true })
                yield return $"{host.Name}: it belongs to a cluster, and --rehearse needs empty machines: take it out of the file";
            if (host.Facts?.Unfinished == Unfinished.Init && survey.Restore is not null)
                yield return $"{host.Name}: a new cluster was begun on it; to restore a backup instead, run on it: ballast reset --force";
        }
    }
}
