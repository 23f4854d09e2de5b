using Ballast.Admin;
using Ballast.Admin.Status;
using Ballast.Monitoring.Doctor;

namespace Ballast.Monitoring.Dashboard.Content;

/// <summary>The commands behind the things on the page.</summary>
internal sealed class Runbook(Remedies remedies)
{
    public Remedies Remedies => remedies;

    public Help Status => Ballast("Show the whole cluster", "status");

    public Help Doctor => Ballast("Look for risks", "doctor");

    public Help EtcdHealth => Ballast("Check the quorum", "etcd health");

    public Help Ballast(string purpose, string arguments) => new(purpose, $"ballast {arguments}{remedies.Flags}");

    public IEnumerable<Help> ForHost(HostStatus host)
    {
        var name = UntrustedText.Argument(host.Name);
        if (!remedies.IsLocal)
            yield return new($"On {name}, see whether its kubelet runs", "systemctl status kubelet");
        else if (host.State is "stopped" or HostStatus.Unreachable)
            yield return Ballast($"Start {name}", $"node start {name}");
        else if (host.State == "paused")
            yield return Ballast($"Resume {name}", $"node resume {name}");
        else if (host.State == HostStatus.CutOff)
            yield return Ballast($"Reconnect {name}", $"node heal {name}");
        if (host.Role is "control-plane" or "worker")
            yield return new("Show its conditions, pods and events", $"kubectl describe node {name}");
        yield return Status;
    }

    public IEnumerable<Help> ForComponent(string component, HostStatus host)
    {
        var what = UntrustedText.Argument(component);
        var where = UntrustedText.Argument(host.Name);
        if (host.State != "running")
            yield return ForHost(host).First();
        else if (host.Components.Any(c => c.Name == component && c.State == "paused"))
            yield return Ballast($"Resume {what}", $"component resume {what}@{where}");
        yield return remedies.IsLocal ? Ballast($"Read the log of {what}", $"logs {what}@{where} --tail 100")
        : component == "kubelet" ? new($"On {where}, read the kubelet's log", "journalctl -u kubelet -n 100")
        : new($"On {where}, read the log of {what}", $"tail -n 100 /var/log/pods/kube-system_{what}-*/*/*.log");
    }

    public IEnumerable<Help> ForMember(EtcdMemberStatus member, HostStatus? host)
    {
        if (member.CutOffFrom.Count > 0)
            yield return remedies.IsLocal
                ? Ballast("Reconnect all hosts", "node heal")
                : new("On its host, see which connections to peers hang", "ss -tn dport = :2380");
        if (member.Alarms.Count > 0)
        {
            yield return Ballast("If it is full, drop old revisions", "etcd compact");
            yield return Ballast("Then release the space", "etcd defrag");
            yield return Ballast("Then allow writes again", "etcd alarm disarm");
        }
        foreach (var help in host is null ? [] : ForComponent("etcd", host))
            yield return help;
        yield return EtcdHealth;
    }

    public IEnumerable<Help> ForBudget(ClusterStatus status)
    {
        if (status.Damage is { } damage)
            yield return new(damage.Summary, damage.Command);
        foreach (var host in status.Hosts.Where(h => h.Role != "worker" && h.State != "running"))
            yield return ForHost(host).First();
        yield return Status;
        yield return Doctor;
        if (!status.Etcd.Any(m => m.Healthy))
            yield return Ballast("Only if a majority of etcd is lost for good, rebuild it from a survivor", "etcd recover --from HOST");
    }
}
