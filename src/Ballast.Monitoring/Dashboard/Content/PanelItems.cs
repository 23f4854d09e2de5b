using Ballast.Admin;
using Ballast.Admin.Status;
using Ballast.Monitoring.Dashboard.Sources;
using Ballast.Monitoring.Doctor;
using Ballast.Monitoring.Doctor.Checks;

namespace Ballast.Monitoring.Dashboard.Content;

/// <summary>Everything around the topology, one method for each panel.</summary>
internal sealed class PanelItems(ClusterView view, Runbook runbook, DateTimeOffset now)
{
    /// <summary>A leader that has not renewed its lease for this long has given up.</summary>
    private static readonly TimeSpan RenewDeadline = TimeSpan.FromSeconds(10);

    private readonly ClusterStatus _status = view.Live;

    public Item Budget(bool hasProblems)
    {
        var (health, label) =
            _status.Budget.MayFail < 0 ? (Health.Down, "The control plane is down")
            : hasProblems ? (Health.Warning, "Up, but needs attention")
            : _status.Budget.MayFail == 0 ? (Health.Ok, "Healthy, but without a reserve")
            : (Health.Ok, "The control plane is healthy");
        return new("budget", label, health, $"{_status.Budget.MayFail}", [.. runbook.ForBudget(_status)]) { Note = _status.Budget.Summary };
    }

    public IEnumerable<Item> Parts() =>
        from part in _status.Budget.Parts
        let lost = part.Healthy <= (part.Name == Instance.Etcd ? part.Members / 2 : 0)
        select new Item(
            $"part/{part.Name}",
            part.Name,
            lost ? Health.Down
                : part.Healthy < part.Members || (part.Name == Instance.Etcd && EtcdLinks.Problems(_status.Etcd).Any()) ? Health.Warning
                : Health.Ok,
            $"{part.Healthy} of {part.Members} · {(lost ? "down" : $"{part.MayFail} may fail")}",
            [part.Name == Instance.Etcd ? runbook.EtcdHealth : runbook.Status]
        )
        {
            Detail = part.Meaning,
            Members = [.. Enumerable.Range(0, part.Members).Select(i => i < part.Healthy)],
        };

    public IEnumerable<Item> ApiServers() =>
        from host in _status.Hosts
        where host.Role == "control-plane"
        let state = _status.Backends.First(b => b.Address == host.Backend).State
        let rates = view.Traffic.GetValueOrDefault(host.Name, Traffic.None).Rates
        let rate = state == "Down" || rates.Count == 0 ? null : rates[^1]
        select new Item(
            $"server/{host.Name}",
            host.Name,
            rate?.Errors > rate?.Requests / 20 ? Health.Warning : HealthOf(state),
            state,
            [.. runbook.ForComponent(Instance.ApiServer, host)]
        )
        {
            Note = rate is { } known ? $"{known.Requests:0.#} requests/s · {known.Errors:0.#} errors/s" : "no recent measurement",
            Rates = rates,
        };

    public IEnumerable<Item> Etcd() =>
        from member in _status.Etcd
        let lag = _status.Etcd.Max(m => m.Revision) - member.Revision
        select new Item(
            $"member/{member.Name}",
            member.Name,
            member is { Healthy: true, Alarms: [] } ? Health.Ok : Health.Down,
            member.DatabaseBytes > 0 ? $"{member.DatabaseBytes / 1048576.0:0.0} MiB" : "",
            [.. runbook.ForMember(member, _status.Hosts.FirstOrDefault(h => h.Name == member.Name))]
        )
        {
            Note =
                !member.Healthy ? member.Error
                : member.Alarms is [var alarm, ..] ? alarm
                : $"revision {member.Revision} · lag {lag}",
            Leads = member.Leader,
        };

    public IEnumerable<Item> Leases() =>
        from lease in _status.Leaders
        let held = lease.Holder.Length > 0 && now - lease.RenewedAt < RenewDeadline
        let holder = UntrustedText.Printable(FailureBudget.Leader(_status, lease.Lease) ?? lease.Holder)
        select new Item(
            $"lease/{lease.Lease}",
            lease.Lease,
            held ? Health.Ok : Health.Warning,
            "",
            [new("Show its holder and its elections", $"kubectl describe lease {lease.Lease} -n kube-system")]
        )
        {
            Note =
                held ? $"held by {holder}"
                : holder.Length == 0 ? "nobody holds its lease"
                : $"{holder} has stopped renewing its lease",
            Detail = $"Leader changes so far: {lease.Transitions}.",
            Since = lease.RenewedAt,
        };

    public IEnumerable<Item> Backends() =>
        view.Survey.Backends.Select(b => new Item($"backend/{b.Address}", b.Address, HealthOf(b.State), "", [runbook.Status])
        {
            Note = $"{b.State} · {b.Connections} connection{(b.Connections == 1 ? "" : "s")}",
        });

    /// <summary>The first to expire on each of three hosts.</summary>
    public IEnumerable<Item> Certificates() =>
        from certificate in _status.Certificates.DistinctBy(c => c.Host).Take(3)
        let finding = CertificatesCheck.Judge(certificate, now, runbook.Remedies)
        select new Item(
            $"certificate/{certificate.Host}",
            certificate.Name,
            HealthOf(finding.Severity),
            certificate.NotAfter < now ? "expired" : $"{(certificate.NotAfter - now).Days} d left",
            [runbook.Ballast("List all certificates", "certs check-expiration"), new("Renew it", finding.Command)]
        )
        {
            Note = $"certificate on {certificate.Host}",
            Detail = finding.Evidence,
        };

    public Item Backup()
    {
        var finding = view.Backups.OrNull is { } history
            ? BackupsCheck.Judge(history, now, runbook.Remedies.Flags)
            : new(Severity.Unknown, view.Backups.WhyNot);
        var proven = view.Backups.OrNull?.Stored.LastOrDefault(b => b.Proven);
        var help =
            finding.Command.Length > 0 ? new("Start here", finding.Command) : runbook.Ballast("List the backups", "etcd snapshot list");
        return new("backup", "Last proven backup", HealthOf(finding.Severity), "", [help])
        {
            Note = finding.Severity == Severity.Ok ? proven?.Name : finding.Summary,
            Detail = finding.Evidence,
            Since = proven?.Backup.Time,
        };
    }

    public IEnumerable<Item> ChangeLog()
    {
        if (
            view.Backups.OrNull is not { ChangeLog: { } log } history
            || ChangeLogCheck.Judge(history, now, runbook.Remedies.Flags) is not { } finding
        )
            yield break;
        var isWrong = finding.Severity != Severity.Ok;
        var help = isWrong ? new("Start here", finding.Command) : runbook.Ballast("List the backups", "etcd snapshot list");
        yield return new("change-log", "Change log", HealthOf(finding.Severity), "", [help])
        {
            Note = !isWrong && log.Windows is [.., var window] ? $"any second since {window.From:u}" : finding.Summary,
            Detail = finding.Evidence,
            Since = log.Newest,
        };
    }

    /// <summary>Failed ones first.</summary>
    public IEnumerable<Item> Drills() =>
        view
            .Drills.OrderBy(d => d.Passed)
            .Take(3)
            .Select(d => new Item(
                $"drill/{d.Scenario}",
                UntrustedText.Printable(d.Scenario),
                d.Passed ? Health.Ok : Health.Warning,
                "",
                [runbook.Ballast("Repeat it; this breaks things on purpose", $"drill {UntrustedText.Argument(d.Scenario)}")]
            )
            {
                Note = d.Passed ? "drill passed" : $"drill failed: {UntrustedText.Printable(d.Reason)}",
                Since = d.Finished,
            })
            .DefaultIfEmpty(
                new("drill", "Last drill", Health.Neutral, "", [new("See what drills do", "ballast drill --help")])
                {
                    Note = "none is recorded",
                }
            );

    /// <summary>What holds self-healing back, then what it did last.</summary>
    public IEnumerable<Item> Remediations()
    {
        var status = view.Survey.Remediation;
        var list = runbook.Ballast("List what the cluster has done", "remediation list");
        if (status.Pause is { } pause)
            yield return new("remediation/pause", "Self-healing", Health.Warning, "", [runbook.Ballast("End it", "remediation resume")])
            {
                Note = UntrustedText.Printable(pause.ToString()),
            };
        foreach (var kind in status.RateLimited)
            yield return new($"remediation/{kind}", kind, Health.Warning, "", [list]) { Note = "has reached its limit" };
        foreach (var (index, job) in status.Deferred.Index())
            yield return new($"remediation/deferred/{index}", UntrustedText.Printable(job.Kind), Health.Warning, "", [list])
            {
                Note = UntrustedText.Printable($"is put off on {job.Host}: {job.Reason}"),
            };
        foreach (var (index, action) in status.Actions.Take(3).Index())
            yield return new($"remediation/{index}", UntrustedText.Printable(action.Target), Health.Neutral, "", [list])
            {
                Note = UntrustedText.Printable(action.Kind),
                Detail = UntrustedText.Printable(action.Reason),
                Since = action.Time,
            };
    }

    public IEnumerable<Item> Survey() =>
        view
            .Survey.Problems.Take(10)
            .Select((problem, i) => new Item($"survey/{i}", UntrustedText.Printable(problem), Health.Warning, "", [runbook.Status]))
            .DefaultIfEmpty(new("survey", "Nothing is wrong", Health.Ok, "", [runbook.Status, runbook.Doctor]))
            .Select(item => item with { Since = view.SurveyedAt });

    public IEnumerable<Item> Events() =>
        from e in view.Events
        let command = $"kubectl get events -n {UntrustedText.Argument(e.Namespace)} "
            + $"--field-selector involvedObject.name={UntrustedText.Argument(e.Name)}"
        select new Item(
            $"event/{e.Uid}",
            $"{e.Namespace}/{e.Name}",
            e.IsWarning ? Health.Warning : Health.Neutral,
            "",
            [new("Show all events of this object", command)]
        )
        {
            Note = $"{e.Reason}: {e.Message}",
            Detail = $"Anyone who may create events in {e.Namespace} could have written this.",
            Since = e.Time,
        };

    private static Health HealthOf(string backendState) =>
        backendState switch
        {
            "Ready" => Health.Ok,
            "Down" => Health.Down,
            _ => Health.Warning,
        };

    private static Health HealthOf(Severity severity) =>
        severity switch
        {
            Severity.Ok => Health.Ok,
            Severity.Warning => Health.Warning,
            Severity.Critical => Health.Down,
            _ => Health.Neutral,
        };
}
