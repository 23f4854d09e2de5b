using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Moves;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>
/// Plans for the hosts that have a new address in the file. Each of them is out of service already, so all move at once. The rest of the
/// file, also a new endpoint, is planned when they are back.
/// </summary>
internal sealed class MovePlanner(Survey survey)
{
    private NewAddresses Addresses =>
        field ??= new(
            MovingServers.SelectMany(host => host.Facts!.Move!.Former, (host, former) => (former, host.Address)).ToDictionary(),
            ApiServers,
            [.. Servers.Where(host => host.Facts!.Etcd.HasMember).Select(host => host.Address)]
        )
        {
            Endpoint = survey.Cluster is null ? survey.Configuration.ControlPlaneEndpoint : null,
        };

    private IEnumerable<SurveyedHost> Joined => survey.Hosts.Where(host => host.Facts is { HasAddress: true, IsFinished: true });

    private IEnumerable<SurveyedHost> Servers => Joined.Where(host => host.Role != ClusterFileRole.Worker);

    private List<SurveyedHost> MovingServers => [.. Servers.Where(IsMoving)];

    private List<string> ApiServers =>
        field ??= [
            .. Servers.Where(host => host.Role == ClusterFileRole.ControlPlane).Select(host => host.Address.WithPort(host.Facts!.ApiPort)),
        ];

    /// <summary>Null if nothing moves. Workers wait for a cluster that answers, or that these moves bring back.</summary>
    public Plan? Make()
    {
        if (survey.Cluster is null && (MovingServers is [] || survey.ClusterError is null))
            return null;
        var servers = Servers.Where(host => IsMoving(host) || (MovingServers is not [] && !host.Facts!.IsStopped)).ToList();
        var workers = Joined.Where(host => host.Role == ClusterFileRole.Worker && (IsMoving(host) || IsLost(host))).ToList();
        if (servers is [] && workers is [])
            return null;
        if (Problems([.. servers, .. workers]).ToList() is [_, ..] problems)
            return new([], problems, [], []);
        return Planner.PreliminaryPlan(
            [
                .. servers.Select(host => Step(host, StepAction.PrepareMove, Preparation(host), prepares: true, finishes: false)),
                .. from host in servers
                where IsMoving(host) || survey.Cluster is null
                select Step(host, StepAction.Move, IsMoving(host) ? Move(host) : "Wait for the others", prepares: false, finishes: true),
                .. from host in workers
                select Step(host, StepAction.MoveWorker, IsMoving(host) ? Move(host) : Preparation(host), prepares: true, finishes: true),
            ],
            "the rest is planned after these moves"
        );
    }

    private PlanStep Step(SurveyedHost host, StepAction action, string description, bool prepares, bool finishes) =>
        new(host.Name, action, description, Ask.Host(host.Name, new MoveHost(host.Name, host.Address, Addresses, prepares, finishes)))
        {
            Effect = IsMoving(host) && finishes ? StepEffect.OfWholeHost : StepEffect.None,
            Pace = host.Role == ClusterFileRole.Worker ? Pace.Parallel : Pace.AllServers,
        };

    private static bool IsMoving(SurveyedHost host) => host.Facts!.Move is not null;

    private static string Move(SurveyedHost host) => $"Move from {host.Facts!.Move!.Former[0]} to {host.Address}";

    private static string Preparation(SurveyedHost host) =>
        !IsMoving(host) ? "Learn the new addresses"
        : host.Facts!.Etcd.HasMember ? $"Copy etcd's data, and prepare for {host.Address}"
        : $"Prepare for {host.Address}";

    /// <summary>Also one that was off while the control planes moved.</summary>
    private bool IsLost(SurveyedHost worker) =>
        worker.Facts is { IsStopped: false, KnownServers: { IsAnyReady: false } known }
        && !known.Backends.Intersect(ApiServers).Any()
        && IsOurs(worker);

    private IEnumerable<string> Problems(IEnumerable<SurveyedHost> changed)
    {
        var checks = new HostChecks(survey, new(survey));
        return
        [
            .. survey.Cluster is null ? [] : checks.OfCluster(),
            .. checks.SameNames(),
            .. from host in changed from problem in Problems(host) select $"{host.Name}: {problem}",
            .. from host in survey.Hosts where host is { Facts: null, IsDown: false } select $"{host.Name}: {host.Error}",
            .. Quorum(),
        ];
    }

    private IEnumerable<string> Problems(SurveyedHost host)
    {
        if (!IsOurs(host))
            return ["it has another CA than the other hosts, so it is left as it is: take it out of the file"];
        return
        [
            .. HostChecks.Renamed(host, host.Facts!),
            .. ObstacleOf(host) is { } why ? [$"it cannot move to {host.Address}: {why}"] : Array.Empty<string>(),
        ];
    }

    private string? ObstacleOf(SurveyedHost host)
    {
        if (host.Facts!.Move is not { Obstacle: null } move)
            return host.Facts.Move?.Obstacle;
        // The new network may have no way to the old one.
        if (
            survey.Cluster?.Hosts.FirstOrDefault(known => known.Name == host.Name && move.Former.Contains(known.Address)) is
            { IsAlive: true } original
        )
            return $"the cluster still reaches it at {original.Address}, so this may be a clone";
        var rivals = Servers.Where(other =>
            other != host && move.Former.Intersect([other.Address, .. other.Facts!.Move?.Former ?? []]).Any()
        );
        return host.Role != ClusterFileRole.Worker && rivals.FirstOrDefault() is { } rival
            ? $"{rival.Name} has its old address, so the others could not tell the two apart: first move {rival.Name} to a spare one"
            : null;
    }

    private IEnumerable<string> Quorum()
    {
        var members = survey
            .Hosts.Where(host => survey.HasEtcdHosts ? host.Role == ClusterFileRole.Etcd : host.Role != ClusterFileRole.Worker)
            .ToList();
        var away = members.FindAll(host => host.IsDown);
        var here = members.Intersect(Servers).Count(host => host.Facts!.Etcd.HasMember);
        if (survey.Cluster is null && here > 0 && here <= away.Count)
            yield return "etcd moves only with most of its members: "
                + string.Join("; ", away.Select(host => $"{host.Name}: {host.Error}"));
    }

    /// <summary>A host of etcd knows only etcd's CA.</summary>
    private bool IsOurs(SurveyedHost host) =>
        (
            survey.Cluster?.Authorities
            ?? Servers
                .FirstOrDefault(first => (first.Role == ClusterFileRole.Etcd) == (host.Role == ClusterFileRole.Etcd))
                ?.Facts!.Authorities
            ?? []
        )
            .Intersect(host.Facts!.Authorities)
            .Any();
}
