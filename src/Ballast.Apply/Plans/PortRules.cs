using Ballast.Admin.Configuration;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Setup;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Plans;

/// <summary>A port of one host that another connects to.</summary>
/// <param name="IsVital">False if the cluster works without it, and only sees or heals less.</param>
internal sealed record PortPath(SurveyedHost From, SurveyedHost To, int Port, bool IsVital)
{
    public HostPort Target => new(To.Address, Port);
}

/// <summary>Which ports have to be open between the hosts, and what to say if one is not.</summary>
internal sealed class PortRules(ClusterConfiguration cluster, bool backsUpVolumes = false)
{
    /// <summary>Every worker trying every other would be the square of their number.</summary>
    private const int WorkersThatTry = 2;

    /// <summary>Only to and from hosts that have yet to join: a fault between the others must not prevent their repair.</summary>
    public IEnumerable<PortPath> Between(IReadOnlyList<SurveyedHost> hosts)
    {
        var reached = hosts.Where(host => host.Facts is { HasAddress: true }).ToList();
        var trying = reached.Where(host => host.Role == ClusterFileRole.Worker).Take(WorkersThatTry).ToList();
        return from source in reached
            from target in reached
            where source.Address != target.Address && !(source.Facts!.IsFinished && target.Facts!.IsFinished)
            where source.Role != ClusterFileRole.Worker || target.Role != ClusterFileRole.Worker || trying.Contains(source)
            from port in Ports(source, target)
            select new PortPath(source, target, port.Number, port.IsVital);
    }

    /// <summary>For one host: an error for its vital ports that are blocked, and a warning for the others.</summary>
    /// <param name="tried">The paths to it.</param>
    /// <param name="listening">Its ports that it can connect to itself. A refusal on any other is only a closed port.</param>
    public IEnumerable<PreflightFinding> Findings(IEnumerable<(PortPath Path, PortAnswer Answer)> tried, IReadOnlySet<int> listening) =>
        from one in tried
        where one.Answer != PortAnswer.Open && (one.Answer != PortAnswer.Refused || listening.Contains(one.Path.Port))
        group one by one.Path.IsVital into blocked
        // Pods ask their node for names.
        let pods = blocked.First().Path.To.IsNode ? cluster.PodSubnet.Split(',') : []
        let rules = blocked.Select(one => one.Path.From.Address).Distinct().Concat(pods).Select(source => $"ufw allow from {source}")
        select new PreflightFinding(
            "Firewall",
            blocked.Key,
            $"{string.Join("; ", Describe(blocked))}: let the other hosts and the pods in, on this host and in between, as with: "
                + string.Join("; ", rules)
        );

    private static IEnumerable<string> Describe(IEnumerable<(PortPath Path, PortAnswer Answer)> blocked) =>
        from one in blocked
        group one.Path.From.Name by (one.Path.Port, one.Answer) into port
        orderby port.Key.Port
        group port.Key.Port by (Sources: string.Join(", ", port), port.Key.Answer) into same
        select $"connections from {same.Key.Sources} to its TCP {(same.Count() == 1 ? "port" : "ports")} {string.Join(", ", same)} "
            + Words(same.Key.Answer);

    private static string Words(PortAnswer answer) =>
        answer switch
        {
            PortAnswer.Dropped => "are dropped",
            PortAnswer.Refused => "are rejected",
            _ => "are rejected or have no route",
        };

    private IEnumerable<(int Number, bool IsVital)> Ports(SurveyedHost source, SurveyedHost target)
    {
        var isFromPlane = source.Role == ClusterFileRole.ControlPlane;
        var isToPlane = target.Role == ClusterFileRole.ControlPlane;
        if (isToPlane && source.Role != ClusterFileRole.Etcd)
            yield return (cluster.ApiPort, true);
        if (HasMember(target) && (isFromPlane || HasMember(source)))
            yield return (2379, true);
        if (HasMember(target) && HasMember(source))
            yield return (2380, true);
        if (source.IsNode && target.IsNode)
            yield return (10250, isFromPlane);
        if (source.IsNode && target.IsNode && !cluster.ProxyDisabled)
            yield return (HostProxy.HealthPort, false);
        if (isFromPlane && isToPlane)
        {
            yield return (10257, false);
            yield return (10259, false);
        }
        // Nodes send their volumes to the backup controller.
        if (backsUpVolumes && source.IsNode && isToPlane)
            yield return (BackupUnit.Port, false);
    }

    private bool HasMember(SurveyedHost host) =>
        !host.IsNode || (host.Role == ClusterFileRole.ControlPlane && cluster.ExternalEtcd is null);
}
