using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Revocations;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>Makes a plan from a survey. It asks nobody, so every decision can be tested in a table.</summary>
internal sealed class Planner
{
    private const string Abandoned = "was reset while its pods could not be stopped, so they may still run: reboot that machine";

    private static readonly StepAction[] MemberJoins =
    [
        StepAction.JoinControlPlane,
        StepAction.JoinWitness,
        StepAction.JoinEtcd,
        StepAction.AddEtcdMember,
    ];

    private readonly Survey _survey;
    private readonly Roster _roster;
    private readonly List<SurveyedHost> _joining;
    private readonly EndpointPlanner _endpoint;
    private readonly List<PlanStep> _steps = [];
    private readonly List<string> _problems = [];
    private readonly List<string> _warnings = [];
    private readonly List<string> _kept = [];

    private Planner(Survey survey)
    {
        _survey = survey;
        _roster = new(survey);
        _joining = [.. _roster.Joining];
        _endpoint = new(survey, _roster, [.. Running]);
    }

    private IEnumerable<SurveyedHost> Reached => _survey.Hosts.Where(h => h.Facts is not null);

    private IEnumerable<SurveyedHost> Joined => Reached.Except(_joining);

    private IEnumerable<SurveyedHost> Running => Joined.Where(h => !h.Facts!.IsStopped && !h.Facts.Has(ChangeKind.Held));

    public static Plan For(Survey survey) =>
        survey.Maintenance is null ? new Planner(survey).Make() : new MaintenancePlanner(survey).Make();

    /// <summary>What has to be done before the hosts' facts can be relied on; null if there is nothing.</summary>
    public static Plan? Preliminary(Survey survey) =>
        new UndoPlanner(survey).Make() ?? new KeyPlanner(survey).Make() ?? new MovePlanner(survey).Make() ?? OfRepairs(survey);

    /// <param name="when">Says when the rest is planned.</param>
    public static Plan PreliminaryPlan(IReadOnlyList<PlanStep> steps, string when) =>
        new(steps, [], [$"{when}: it may restart components, and drains no node"], []) { IsPreliminary = true };

    /// <summary>Null unless the cluster does not answer, and hosts lack files that can be written without it.</summary>
    private static Plan? OfRepairs(Survey survey)
    {
        var hosts = survey.Hosts.Where(host => host.Facts?.Needing(Remedy.Repair) is [_, ..]).ToList();
        return survey.ClusterError is null || hosts is [] || new HistoryChecks(survey).Problems().Any()
            ? null
            : PreliminaryPlan(
                [.. hosts.Installs(survey.Version), .. hosts.Repairs()],
                "the cluster does not answer, so the rest is planned after these repairs"
            );
    }

    /// <summary>
    /// Dead members go first, because etcd admits none while one is missing. Live hosts go only when their successors have joined. Control
    /// planes are upgraded once the quorum is whole, and before any worker is newer than they are.
    /// </summary>
    private Plan Make()
    {
        var backups = new BackupPlanner(_survey);
        var monitoring = new MonitoringPlanner(_survey);
        var etcd = new EtcdPlanner(_survey, _roster);
        var addOns = new AddOnPlanner(_survey);
        var bgp = new BgpPlanner(_survey, [.. Running]);
        var kubelets = new KubeletCertificatePlanner(_survey, _roster);
        var wireGuard = new WireGuardPlanner(_survey);
        var history = new HistoryChecks(_survey);
        _problems.AddRange(history.Problems());
        _problems.AddRange(new HostChecks(_survey, _roster).Problems());
        _problems.AddRange(etcd.Problems());
        _problems.AddRange(_endpoint.Problems());
        _problems.AddRange(monitoring.Problems());
        _problems.AddRange(kubelets.Problems(Running));
        _warnings.AddRange(Reached.SelectMany(h => h.Facts!.Warnings.Select(warning => $"{h.Name}: {warning}")));
        _warnings.AddRange(Joined.Sentences(ChangeKind.Kept));
        _warnings.AddRange(_survey.Cluster?.Warnings ?? []);
        _warnings.AddRange(_survey.Cluster?.Staying ?? []);
        _warnings.AddRange(history.Warnings());
        _warnings.AddRange(_endpoint.Warnings());
        _warnings.AddRange(bgp.Warnings());
        _warnings.AddRange(wireGuard.Warnings());
        _warnings.AddRange(backups.Warnings());
        _warnings.AddRange(monitoring.Warnings());
        _warnings.AddRange(addOns.Warnings());
        _steps.AddRange(Reached.Installs(_survey.Version));
        _steps.AddRange(Joined.Repairs());
        _steps.AddRange(monitoring.Installs());
        _steps.AddRange(wireGuard.FirstSteps());
        ForgetReplaced();
        Remove(_roster.Unlisted.Where(k => !k.IsAlive));
        RevokeFormerNodes();
        Create();
        var upgrades = new UpgradePlanner(_survey, _roster, [.. Running], _joining);
        _steps.AddRange(kubelets.Record());
        _steps.AddRange(bgp.Steps());
        _steps.AddRange(_endpoint.Steps());
        Join(ClusterFileRole.Etcd, StepAction.JoinEtcd);
        _steps.AddRange(etcd.Steps());
        Join(ClusterFileRole.ControlPlane, StepAction.JoinControlPlane);
        _steps.AddRange(etcd.Keys());
        Join(ClusterFileRole.Witness, StepAction.JoinWitness);
        // Storage may heal only once a lost worker is replaced, and each upgrade waits for that.
        if (_survey.HasHealthChecks)
            AddWorkers(addOns);
        if (kubelets.GoFirst(Running))
            _steps.AddRange(upgrades.Kubelets(ClusterFileRole.ControlPlane, ClusterFileRole.Worker));
        _steps.AddRange(upgrades.Servers());
        _steps.AddRange(upgrades.Kubelets(ClusterFileRole.ControlPlane));
        if (!_survey.HasHealthChecks)
            AddWorkers(addOns);
        Remove(_roster.Unlisted.Where(k => k.IsAlive));
        ChangeWorkersAndCleanUp(upgrades);
        _steps.AddRange(backups.Steps());
        _steps.AddRange(monitoring.Steps());
        _kept.AddRange(wireGuard.Skipped(_steps));
        _steps.AddRange(wireGuard.LastSteps(_steps));
        EncryptSecrets();
        var areHostsChanging = _survey.Cluster is not null && _steps.Count > 0;
        _problems.AddRange(addOns.Problems(areHostsChanging));
        _steps.AddRange(addOns.Steps());
        _steps.AddRange(kubelets.Verification(_steps));
        _warnings.AddRange(_steps.SelectMany(step => LocalVolumesOf(step.Known)));
        CheckQuorum();
        CheckRotation();
        var effects = new PlanEffects(_survey);
        _problems.AddRange(effects.Problems(_steps));
        _warnings.AddRange(effects.Warnings(_steps));
        var steps = _problems.Count > 0 ? [] : effects.Complete(_steps);
        return new(steps, _problems, _warnings, [.. Skipped(), .. _kept, .. addOns.Skipped(areHostsChanging)])
        {
            SkippedAddOns = [.. addOns.Skipped(areHostsChanging)],
            Backups = backups.Wanted,
            Monitoring = monitoring.Wanted,
        };
    }

    private void Add(SurveyedHost host, StepAction action, string description, Work work) =>
        _steps.Add(new(host.Name, action, description, work));

    private void ForgetReplaced()
    {
        foreach (var (old, successor) in _roster.Replaced)
        {
            var isReinstalled = old.Address == successor.Address;
            if (old.Member?.IsHealthy == true || (old.IsAlive && !isReinstalled))
                _problems.Add(
                    $"{successor.Name}: the cluster's {old.Name} is alive at {old.Address}: switch that machine off, or give the new one "
                        + "another name and address"
                );
            else if (!isReinstalled && old.Node is { StatefulPods: [_, ..] pods })
                _problems.Add($"{successor.Name}: the cluster's {old.Name} at {old.Address} {MayStillRun(old, pods)}");
            // A machine that comes back as what it was keeps its Node, with the labels and pods that it had.
            var gone = isReinstalled && old.Name == successor.Name && old.Role == successor.Role ? old with { Node = null } : old;
            if (isReinstalled && gone.Node is not null && successor.Facts!.HasAbandonedPods)
                _problems.Add($"{successor.Name}: the cluster's {old.Name} {Abandoned}");
            if (gone is not { Node: null, Member: null })
                Forget(gone, isReinstalled ? "its machine was reinstalled" : $"its machine at {old.Address} is gone");
        }
    }

    private void Forget(KnownHost gone, string why)
    {
        var what =
            gone.Node is null ? "etcd member"
            : gone.Member is null ? "node"
            : "etcd member and node";
        _steps.Add(
            new(gone.Name, StepAction.Forget, $"Remove its {what}{Revocation(gone)}: {why}", new HostRemoval(gone).ForgetAsync)
            {
                Known = gone,
            }
        );
    }

    /// <summary>Before a new machine joins under such a name. There is no plan while a host without a Node is silent.</summary>
    private void RevokeFormerNodes()
    {
        var inUse = _survey
            .Hosts.Where(h => h.Facts is not { IsEmpty: true })
            .SelectMany(h => new[] { h.Name, h.Facts?.Setup?.Name })
            .Concat(_roster.Unlisted.Where(known => known.IsAlive).Select(known => known.Name))
            .ToHashSet();

        foreach (var name in (_survey.Cluster?.FormerNodes ?? []).Where(name => _survey.Prunes(PruneScope.Hosts) && !inUse.Contains(name)))
            _steps.Add(
                new(
                    name,
                    StepAction.Revoke,
                    "Revoke its kubelet's certificates: it has no Node",
                    Ask.ControlPlane(new RevokeFormerNode(name))
                )
            );
    }

    private static string Revocation(KnownHost gone) => gone.Node is null ? "" : ", and revoke its kubelet's certificates";

    private void Remove(IEnumerable<KnownHost> unlisted)
    {
        // Workers first: a control plane may be what their pods are moved by.
        foreach (var known in unlisted.OrderBy(k => k.Role != ClusterFileRole.Worker))
        {
            var machine = _survey.Others.FirstOrDefault(h => h.Name == known.Name);
            if (!_survey.Prunes(PruneScope.Hosts))
                _warnings.Add($"{known.Name} is in the cluster, but not in the file: --prune=hosts removes it");
            else if (_endpoint.LeadsTo(known))
                _problems.Add($"{known.Name} cannot be removed: its address is the cluster's endpoint; change that in a run of its own");
            else if (machine?.Facts is { } facts && facts.Setup?.Name == known.Name && IsOwn(facts))
                Reset(known);
            else if (machine?.Facts is { HasAbandonedPods: true })
                ForgetUnless(known, Abandoned, "its machine has left");
            else if (machine?.Facts is not null)
                Forget(known, "its machine has left");
            else if (!known.IsAlive)
                ForgetUnreached(known);
            else
                _problems.Add(
                    $"{known.Name} is to be removed and still runs, but cannot be reset ({machine?.Error}): describe the way to "
                        + $"{known.Address} in ~/.ssh/config, or run on it: ballast reset"
                );
        }

        bool IsOwn(HostFacts facts) => facts.Authorities.Intersect(_survey.Cluster!.Authorities).Any();
    }

    private void Reset(KnownHost known)
    {
        var drains = known.Node is { IsAlive: true };
        var description = (drains ? "Drain and reset" : "Reset") + Revocation(known);
        _steps.Add(
            new(known.Name, StepAction.Remove, description, new HostRemoval(known).RemoveAsync)
            {
                Known = known,
                Effect = new() { Drains = drains },
            }
        );
    }

    /// <summary>It may only be cut off. Without its Node, its pods would start elsewhere while the old ones write.</summary>
    private void ForgetUnreached(KnownHost known) =>
        ForgetUnless(known, known.Node is { StatefulPods: [_, ..] pods } ? MayStillRun(known, pods) : null, "it cannot be reached");

    /// <param name="danger">Why its Node has to stay; null if it may go. Its etcd member goes either way.</param>
    private void ForgetUnless(KnownHost known, string? danger, string why)
    {
        if (known.Node is not null && danger is not null)
        {
            _kept.Add($"{known.Name} keeps its Node: it {danger}");
            _warnings.AddRange(LocalVolumesOf(known));
            known = known with { Node = null };
        }
        if (known is not { Node: null, Member: null })
            Forget(known, why);
    }

    private static string MayStillRun(KnownHost host, IReadOnlyList<string> pods) =>
        $"cannot be reached, so {string.Join(", ", pods)} may still run there; once the machine is off: kubectl delete node {host.Name}";

    private static IEnumerable<string> LocalVolumesOf(KnownHost? host) =>
        host?.Node?.LocalVolumes is [_, ..] volumes
            ?
            [
                $"{host.Name} has local volumes, whose data stays on that machine and whose pods can start on no other: {string.Join(", ", volumes)}",
            ]
            : [];

    private void Create()
    {
        if (_survey.Cluster is not null)
        {
            if (_survey.Restore is not null)
                _warnings.Add("the cluster exists, so no backup is restored; to take it back to one: ballast etcd snapshot restore");
            return;
        }
        _joining.RemoveAll(_survey.RestoringEtcdHosts.Contains);
        foreach (
            var host in _joining.Where(h => h.Role == ClusterFileRole.Etcd).OrderBy(h => h.Facts!.Unfinished != Unfinished.FirstMember)
        )
            Add(host, StepAction.StartEtcd, "Start an etcd member", (run, cancel) => run.Machines.StartEtcdAsync(host.Name, cancel));
        _joining.RemoveAll(h => h.Role == ClusterFileRole.Etcd);
        var planes = _joining.FindAll(h => h.Role == ClusterFileRole.ControlPlane);
        if (
            (planes.Find(h => h.Facts!.Unfinished is not (Unfinished.Nothing or Unfinished.Join)) ?? planes.FirstOrDefault())
            is not { } first
        )
            return;
        _joining.Remove(first);
        _problems.AddRange(_survey.Restore?.Problems ?? []);
        _warnings.AddRange(_survey.Restore?.Warnings ?? []);
        if (_survey.Restore is { } backup)
            Add(
                first,
                StepAction.Restore,
                $"Restore the cluster from {backup.Name}{(backup.WhyQuarantined is { } why ? $", in quarantine: {why}" : "")}",
                (run, cancel) => run.Machines.RestoreAsync(first.Name, cancel)
            );
        else
            Add(first, StepAction.Init, "Create the cluster", (run, cancel) => run.Machines.InitAsync(first.Name, cancel));
    }

    private void Join(ClusterFileRole role, StepAction action)
    {
        foreach (var host in _joining.Where(h => h.Role == role))
        {
            var description = $"{(host.Facts!.IsEmpty ? "Join" : "Finish joining")} as a {HostChecks.Word(role)}";
            _steps.Add(
                new(host.Name, action, description, (run, cancel) => run.Provisioner.JoinAsync(host.Name, role, cancel))
                {
                    Around = (run, joins, cancel) => run.Provisioner.AdmitAsync(role, joins, cancel),
                    Pace = role == ClusterFileRole.Worker ? Pace.Parallel : Pace.OneAtATime,
                    GoesOn = role == ClusterFileRole.Worker,
                }
            );
        }
    }

    private void AddWorkers(AddOnPlanner addOns)
    {
        Join(ClusterFileRole.Worker, StepAction.JoinWorker);
        _steps.AddRange(addOns.Images());
        Label();
    }

    /// <summary>No worker gets ahead of a control plane that cannot be upgraded.</summary>
    private void ChangeWorkersAndCleanUp(UpgradePlanner upgrades)
    {
        if (Joined.FirstOrDefault(h => h.Role == ClusterFileRole.ControlPlane && StaysBehind(h.Facts!)) is { } behind)
        {
            _kept.Add($"no worker is changed until {behind.Name} runs this build");
            return;
        }
        _steps.AddRange(upgrades.Workers());
        _steps.AddRange(upgrades.Kubelets(ClusterFileRole.Worker));
        _steps.AddRange(Running.CleanUps());

        bool StaysBehind(HostFacts facts) =>
            (facts.Has(ChangeKind.Blocked) || facts.Has(ChangeKind.Held))
            && !facts.Has(ChangeKind.Program)
            && facts.Build != _survey.Version;
    }

    /// <summary>A Node is in the API, so a host that is down gets its labels too.</summary>
    private void Label()
    {
        Dictionary<string, NodeMetadata> nodes = [];
        // The first step sends one request for all nodes, and the others only share its outcome.
        Task? sent = null;
        Work work = (run, cancel) => sent ??= run.Agents.ControlPlane.AskAsync(new LabelNodes(nodes), cancel);
        foreach (var host in _survey.Hosts.Where(h => h.IsNode && !_survey.KeepsLabels))
        {
            var usual = host.Role == ClusterFileRole.ControlPlane ? NodeMetadata.OfControlPlane : NodeMetadata.None;
            var node = _roster.Of(host)?.Node ?? new(IsAlive: false, IsUpgrading: false, usual, usual);
            var changes = node.Metadata.ChangesTo(node.Metadata.With(host.Metadata, node.Managed));
            // Also what it has already must be on record as the file's, or it would stay when it leaves the file.
            if ((changes.Count > 0 ? changes : node.Managed.ChangesTo(host.Metadata)) is not [_, ..] all)
                continue;
            nodes[host.Name] = host.Metadata;
            _steps.Add(new(host.Name, StepAction.Label, $"Set labels and taints: {string.Join(", ", all)}", work));
        }
    }

    /// <summary>It needs every control plane to run this build, and backups that work.</summary>
    private void EncryptSecrets()
    {
        if (_survey is { Cluster.AreSecretsEncrypted: true } and ({ EncryptSecrets: false } or { EncryptSecrets: null, Run: not null }))
            _warnings.Add("Secrets stay encrypted: encryptSecrets cannot be turned off");
        if (_survey is not { EncryptSecrets: true, Cluster.AreSecretsEncrypted: false })
            return;
        if (_survey.Hosts.Except(Running).Except(_joining).FirstOrDefault(h => h.Role != ClusterFileRole.Worker) is { } absent)
            _kept.Add($"Secrets get no new key while {absent.Name} is away");
        else
            _steps.Add(
                new(
                    "",
                    StepAction.EncryptSecrets,
                    "Encrypt Secrets: restart the API servers, rewrite all, and defragment etcd",
                    (run, cancel) => run.Provisioner.EncryptSecretsAsync(run, cancel)
                )
                {
                    Effect = StepEffect.Restarting("kube-apiserver"),
                }
            );
    }

    private void CheckQuorum()
    {
        var moving = _steps.Where(s => s.Action is StepAction.AddEtcdMember or StepAction.RemoveEtcdMember).Select(s => s.Host);
        var returning = Running
            .Where(h => h.Facts!.Changes.Any(c => c is { Kind: ChangeKind.Missing, Component: "etcd" }))
            .Select(h => h.Name);
        var ill = _roster
            .IllMembers.Where(k => !(k.Member!.IsLearner && moving.Contains(k.Name)))
            .Select(k => k.Name)
            .Except(returning)
            .ToList();
        // Its own step goes before the other restarts, and is rolled back if the member stays unhealthy.
        var isMendedFirst = ill is [var only] && Running.Any(host => host.Name == only && UpgradePlanner.MayMendMember(host));
        var restarts = Has(StepAction.UpgradeControlPlane, StepAction.UpgradeEtcd, StepAction.TrustIssuer);
        if (ill.Count > 0 && (Has(MemberJoins) || (restarts && !isMendedFirst)))
            _problems.Add(
                $"no etcd member can join or restart while that of {string.Join(" and ", ill)} is not healthy: repair it, or take its host "
                    + "out of the file and add --prune=hosts"
            );
        var leaving = _steps.Select(s => s.Known).Where(k => k?.Member is { IsLearner: false }).ToList();
        var voters = (_survey.Cluster?.Hosts ?? []).Where(k => k.Member is { IsLearner: false }).ToList();
        var size = new QuorumSize(voters.Count - leaving.Count(k => !k!.IsAlive), voters.Count(k => k.Member!.IsHealthy));
        var joined = _steps.Count(s =>
            MemberJoins.Contains(s.Action) && !(s.Action == StepAction.JoinControlPlane && _survey.HasEtcdHosts)
        );
        size = new(size.Voters + joined, size.Healthy + joined);
        foreach (var known in leaving.Where(k => k!.IsAlive))
        {
            if (size.RefusalToRemove(known!.Name, known.Member!.IsHealthy) is { } refusal)
            {
                // Further refusals would describe a lost quorum that never comes about.
                _problems.Add(refusal);
                return;
            }
            size = size.Without(known.Member.IsHealthy);
        }
    }

    private void CheckRotation()
    {
        if (_survey.Cluster?.IsRotatingCas == true && (_joining.Count > 0 || Has(StepAction.AddEtcdMember)))
            _problems.Add("no host can join while the CAs are being replaced: finish that first, with ballast certs rotate-ca");
    }

    private bool Has(params StepAction[] actions) => _steps.Exists(step => actions.Contains(step.Action));

    private IEnumerable<string> Skipped() =>
        [
            .. _survey.Hosts.Where(h => h.IsDown && _roster.Of(h) is not null).Select(h => $"{h.Name} is left as it is: {h.Error}"),
            .. (_survey.Cluster is null ? Reached : Joined).Sentences(ChangeKind.Blocked, ChangeKind.Held),
            .. Joined
                .Where(h => h.Facts!.IsStopped)
                .Select(h => $"{h.Name} is left as it is: its kubelet does not run; see on it: systemctl status kubelet"),
        ];
}
