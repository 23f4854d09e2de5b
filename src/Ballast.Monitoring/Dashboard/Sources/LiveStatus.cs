using Ballast.Admin.Status;

namespace Ballast.Monitoring.Dashboard.Sources;

/// <summary>Brings a survey up to date. Where a probe or a watch has a result, it wins.</summary>
internal static class LiveStatus
{
    /// <summary>A larger cluster shows only this many workers, those with trouble first, and probes none.</summary>
    public const int MaxWorkers = 24;

    public static ClusterStatus Of(ClusterStatus survey, Probes probes, Watches watches)
    {
        var answers = probes.Answers.ToArray().ToDictionary();
        var nodes = survey.Hosts.Select(h => h with { Node = watches.Nodes.GetValueOrDefault(h.Name, h.Node) }).ToList();
        var shown = nodes.Where(h => h.Role == "worker").OrderBy(h => h.Node == "Ready").Take(MaxWorkers).ToHashSet();
        HostStatus[] hosts =
        [
            .. nodes.Where(h => h.Role != "worker" || shown.Contains(h)).Select(h => Host(Refreshed(h), survey, answers)),
        ];
        var live = survey with
        {
            Hosts = hosts,
            Etcd = [.. survey.Etcd.Select(Member)],
            Backends = [.. hosts.Where(h => h.Role == "control-plane").Select(Backend)],
            Leaders = watches.Leases.IsEmpty ? survey.Leaders : LeaderStatus.Of(watches.Leases.Values, survey.Hosts),
        };
        return live with { Budget = FailureBudget.Of(live) };

        HostStatus Refreshed(HostStatus host) =>
            host with
            {
                Components = [.. host.Components.Select(c => c with { State = StateOf(c, host) })],
            };

        string StateOf(ComponentStatus component, HostStatus host) =>
            component.ProcessId > 0
                ? probes.Processes.GetValueOrDefault(component.ProcessId, component.State)
                : watches.Pods.GetValueOrDefault($"{component.Name}-{host.Name}", component.State);

        EtcdMemberStatus Member(EtcdMemberStatus member) =>
            !answers.TryGetValue((member.Name, "etcd"), out var answer) ? member
            : answer == Answer.None ? new(member.Name, member.Endpoint, false, false, 0, 0, "it does not answer")
            : probes.Members.GetValueOrDefault(member.Name, member) with
            {
                CutOffFrom = probes.CutLinks.GetValueOrDefault(member.Name, member.CutOffFrom),
            };

        BackendStatus Backend(HostStatus host)
        {
            var address = host.Backend;
            // A server is of no use if only the dashboard reaches it, and the load balancer does not.
            var balanced = survey.Backends.FirstOrDefault(b => b.Address == address)?.State;
            var ready =
                balanced is not ("Down" or "NotReady")
                && (
                    answers.TryGetValue((host.Name, Probes.Readiness), out var answer)
                        ? answer == Answer.Ok
                        : balanced == "Ready" || survey.Budget.MayFail >= 0
                );
            return new(
                address,
                !host.Runs("kube-apiserver") ? "Down"
                    : ready ? "Ready"
                    : "NotReady",
                0
            );
        }
    }

    private static HostStatus Host(HostStatus host, ClusterStatus survey, Dictionary<(string Host, string Name), Answer> answers)
    {
        var probed = answers
            .Where(a => a.Key.Host == host.Name && a.Key.Name != Probes.Readiness)
            .Select(a => new ComponentStatus(a.Key.Name, 0, a.Value == Answer.None ? HostStatus.Unreachable : "running", 0))
            .ToList();
        // A host that took the quorum with it before the dashboard started has never answered, and its Node stays Ready.
        var etcdIsUnreachable = survey.Etcd.Any(m => m.Name == host.Name && m is { Healthy: false, Version: "" });
        return host with
        {
            State =
                probed.Exists(c => c.State == "running") ? "running"
                : (probed.Count > 0 || etcdIsUnreachable) && host.State == "running" ? HostStatus.Unreachable
                : host.State,
            // The survey may know why a component does not answer.
            Components =
            [
                .. probed
                    .Select(p =>
                        p.State == "running" ? p : host.Components.FirstOrDefault(c => c.Name == p.Name && c.State == "paused") ?? p
                    )
                    .UnionBy(host.Components, c => c.Name),
            ],
        };
    }
}
