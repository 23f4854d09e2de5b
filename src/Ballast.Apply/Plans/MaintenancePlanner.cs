using Ballast.Admin.Configuration;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Setup;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>The plan of <c>reboot</c> or <c>patch</c>. It changes nothing else, even if the cluster differs from its file.</summary>
internal sealed class MaintenancePlanner(Survey survey)
{
    private static readonly PendingUpdates NoUpdates = new([], [], null);

    private readonly MaintenanceFacts _facts = survey.Maintenance!;
    private readonly Roster _roster = new(survey);

    /// <summary>Those that were asked for, or else those that an unfinished run has left.</summary>
    public IEnumerable<SurveyedHost> Hosts => survey.Hosts.Where(host => _facts.Record?.Left.ContainsKey(host.Name) ?? IsAskedFor(host));

    /// <summary>A host that was begun goes first, since it may be down. Etcd's leader is last, so that it changes once.</summary>
    private IEnumerable<SurveyedHost> InOrder =>
        Hosts
            .OrderBy(host => ProgressOf(host)?.Boot is null)
            .ThenBy(host => ProgressOf(host)?.IsBegun != true)
            .ThenBy(host => host.Role == ClusterFileRole.Worker)
            .ThenBy(host => _roster.Of(host)?.Member?.IsLeader == true)
            .ThenBy(host => host.Role == ClusterFileRole.Worker ? ZoneOf(host) : null, StringComparer.Ordinal);

    public static string? ZoneOf(SurveyedHost host) => host.Metadata.Labels.GetValueOrDefault(ClusterFileHost.ZoneLabel);

    public Plan Make()
    {
        string[] problems = [.. Problems()];
        if (problems.Length > 0)
            return new([], problems, [], []);
        if (_facts.Options.Aborts)
            return new(
                _facts.Record is { } run
                    ? [new("", StepAction.AbortMaintenance, $"Give up the {run.Command}{Uncordoning(run)}", AbortAsync)]
                    : [],
                [],
                [],
                []
            );
        var hosts = InOrder.Where(host => Reboots(host) || UpdatesOf(host).Updates.Count > 0 || ProgressOf(host) is not null).ToList();
        return new([.. hosts.Select(StepOf)], [], [.. Warnings()], []);
    }

    private static Task AbortAsync(StepContext run, CancellationToken cancel) => run.Machines.Maintenance!.AbortAsync(cancel);

    private static Task MaintainAsync(StepContext run, CancellationToken cancel) =>
        run.Machines.Maintenance!.RunAsync(run.Step.Maintenance!, cancel);

    private static string Uncordoning(MaintenanceRecord run) =>
        run.Left.Where(host => host.Value.IsBegun).Select(host => host.Key).ToList() is [_, ..] begun
            ? $", and uncordon {string.Join(", ", begun)}"
            : "";

    private bool IsAskedFor(SurveyedHost host) => _facts.Options.Hosts.Count == 0 || _facts.Options.Hosts.Any(name => IsCalled(host, name));

    private List<string> Beyond(MaintenanceRecord run) => [.. survey.Hosts.Where(IsAskedFor).Select(host => host.Name).Except(run.Asked)];

    private static bool IsCalled(SurveyedHost host, string name) => name == host.Name || name == host.Address;

    private HostProgress? ProgressOf(SurveyedHost host) => _facts.Record?.Left.GetValueOrDefault(host.Name);

    private PendingUpdates UpdatesOf(SurveyedHost host) => _facts.Updates.GetValueOrDefault(host.Name, NoUpdates);

    private bool Reboots(SurveyedHost host) =>
        !_facts.Options.Patches || ProgressOf(host)?.Reboots == true || UpdatesOf(host).RebootFor is not null;

    private bool IsStillToReboot(SurveyedHost host) => Reboots(host) && ProgressOf(host)?.Boot is null;

    private IEnumerable<string> Problems()
    {
        if (survey.Cluster is null)
            return
            [
                survey.ClusterError is { } error
                    ? $"no control plane can describe the cluster: {error}"
                    : "no control plane of the cluster answers",
            ];
        if (_facts.Options.Aborts)
            return new HostChecks(survey, _roster).OfCluster();
        if (
            _facts.Record is { } run
            && (
                run.Command != _facts.Options.Command
                || (_facts.Options.Hosts.Count > 0 && (!Hosts.All(IsAskedFor) || Beyond(run).Count > 0))
            )
        )
            return
            [
                $"a {run.Command} of {string.Join(", ", run.Left.Keys)} has not finished: run ballast {run.Command} without hosts to finish "
                    + "it, or with --abort",
            ];
        return
        [
            .. _facts
                .Options.Hosts.Where(name => !survey.Hosts.Any(host => IsCalled(host, name)))
                .Select(name => $"the file has no host \"{name}\""),
            .. new HostChecks(survey, _roster).OfCluster(),
            .. Hosts.SelectMany(host => ProblemsOf(host).Select(problem => $"{host.Name}: {problem}")),
            .. _facts.Problems,
        ];
    }

    private IEnumerable<string> ProblemsOf(SurveyedHost host) =>
        ProgressOf(host)?.Boot is not null ? []
        : host.Facts is null ? [$"{host.Error}; repair it, or {(_facts.Record is null ? "name the other hosts" : "add --abort")}"]
        : new HostChecks(survey, _roster).Foreign(host, host.Facts) is { } foreign ? [foreign]
        : !host.Facts.HasAddress ? [$"{host.Address} is not an address of this machine, {host.Facts.HostName}"]
        : !host.Facts.IsFinished || (host.IsNode && _roster.Of(host) is null) ? ["it has not joined the cluster: run ballast apply first"]
        : _roster.Of(host)?.Node?.IsUpgrading == true || host.Facts.Unconfirmed is not null
            ? ["its upgrade has not finished: run ballast apply first"]
        : host.Facts.PendingEtcd is { } etcd && Reboots(host)
            ? [$"it would start etcd {etcd}, which is an upgrade: run ballast apply first"]
        : [];

    private IEnumerable<string> Warnings() =>
        [
            .. _facts.Record is { } run
                ? (string[])[$"the {run.Command} that began at {run.Since:u} goes on, with the hosts that it has left"]
                : [],
            .. _facts.Record is { } other && Beyond(other) is [_, ..] beyond
                ? (string[])[$"that {other.Command} is not for {string.Join(", ", beyond)}: run the command once more for them"]
                : [],
            .. from host in Hosts
            from update in UpdatesOf(host).HeldBack
            group host.Name by update into held
            select $"{held.Key} is held back on {string.Join(", ", held)}: a new minor version is an upgrade, which patch does not make",
            .. from host in Hosts
            from update in UpdatesOf(host).KeptBack
            group host.Name by update into kept
            select $"{kept.Key} is kept back by apt on {string.Join(", ", kept)}: it is on hold or phased, or its dependencies are in the way",
        ];

    private PlanStep StepOf(SurveyedHost host)
    {
        var pending = UpdatesOf(host);
        var reboot = host.IsNode ? "drain and reboot" : "reboot";
        var install = $"Install {pending.Updates.Count} {(pending.Updates.Count == 1 ? "update" : "updates")}";
        var description =
            ProgressOf(host)?.Boot is not null ? "Finish its reboot"
            : !Reboots(host) ? $"{install}, without a reboot"
            : (pending.Updates.Count > 0 ? $"{install}, {reboot}" : char.ToUpperInvariant(reboot[0]) + reboot[1..])
                + (pending.RebootFor is { } reason ? $" for {reason}" : "");
        var isWorker = host.Role == ClusterFileRole.Worker;
        return new(host.Name, isWorker ? StepAction.MaintainWorker : StepAction.MaintainControlPlane, description, MaintainAsync)
        {
            Effect = IsStillToReboot(host)
                ? StepEffect.OfWholeHost with
                {
                    Drains = host.IsNode,
                    Outages = [.. OutagesOf(host)],
                }
                : StepEffect.None,
            Pace = isWorker ? Pace.MaxUnavailable : Pace.OneAtATime,
            Diff = pending.Updates.Count > 0 ? [.. pending.Updates.Select(update => $"{update}")] : null,
            // Those that were begun are unavailable already, so no other goes with them.
            Batch = isWorker ? $"{ProgressOf(host)?.IsBegun == true} {ZoneOf(host)}" : null,
            Maintenance = new(host, Reboots(host), pending, IsOutage: WhyNoApi(host) is not null),
        };
    }

    private string? WhyNoApi(SurveyedHost host)
    {
        var known = _roster.Of(host);
        var all = survey.Cluster!.Hosts;
        return known?.Role == ClusterFileRole.ControlPlane && all.Count(other => other.Role == ClusterFileRole.ControlPlane) == 1
                ? "it is the only control plane"
            : known?.Member is not null && all.Count(other => other.Member is { IsLearner: false }) <= 2 ? "etcd has no quorum without it"
            : null;
    }

    private IEnumerable<string> OutagesOf(SurveyedHost host) =>
        [
            .. WhyNoApi(host) is { } reason ? (string[])[$"the API is down while {host.Name} reboots: {reason}"] : [],
            .. from pod in _facts.Pods
            where pod.Node == host.Name
            select pod.HasController
                ? $"the pod {pod.Name} is down while {host.Name} reboots: it has a local volume"
                : $"the pod {pod.Name} on {host.Name} stops for good: it has no controller to recreate it",
        ];
}

/// <summary>What a step of <c>reboot</c> or <c>patch</c> does to its host.</summary>
/// <param name="IsOutage">The plan has said that the API will be down.</param>
internal sealed record HostWork(SurveyedHost Host, bool Reboots, PendingUpdates Updates, bool IsOutage);
