using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>Makes a plan from a survey. It asks nobody, so every decision can be tested in a table.</summary>
/// <remarks>Each topic has a planner of its own. This class decides the order of their steps.</remarks>
internal sealed class Planner
{
    private readonly Survey _survey;
    private readonly Roster _roster;
    private readonly PlanDraft _draft = new();

    /// <summary>The hosts that still need a join. Those that create a new cluster are taken out as their steps are planned.</summary>
    private readonly List<SurveyedHost> _joining;

    private readonly AddOnPlanner _addOns;
    private readonly BackupPlanner _backups;
    private readonly BgpPlanner _bgp;
    private readonly EndpointPlanner _endpoint;
    private readonly EtcdPlanner _etcd;
    private readonly KubeletCertificatePlanner _kubeletCertificates;
    private readonly MonitoringPlanner _monitoring;
    private readonly RemovalPlanner _removals;
    private readonly WireGuardPlanner _wireGuard;

    private Planner(Survey survey)
    {
        _survey = survey;
        _roster = new Roster(survey);
        _joining = [.. _roster.Joining];
        _endpoint = new EndpointPlanner(survey, _roster, [.. Running]);
        _backups = new BackupPlanner(survey);
        _monitoring = new MonitoringPlanner(survey);
        _etcd = new EtcdPlanner(survey, _roster);
        _addOns = new AddOnPlanner(survey);
        _bgp = new BgpPlanner(survey, [.. Running]);
        _kubeletCertificates = new KubeletCertificatePlanner(survey, _roster);
        _wireGuard = new WireGuardPlanner(survey);
        _removals = new RemovalPlanner(survey, _roster, _endpoint, _draft);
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
        if (survey.ClusterError is null)
            return null;
        var hosts = survey.Hosts.Where(host => host.Facts?.Needing(Remedy.Repair).Count > 0).ToList();
        if (hosts.Count == 0 || new HistoryChecks(survey).Problems().Any())
            return null;
        return PreliminaryPlan(
            [.. hosts.Installs(survey.Version), .. hosts.Repairs()],
            "the cluster does not answer, so the rest is planned after these repairs"
        );
    }

    private Plan Make()
    {
        CheckHostsAndFile();
        PrepareHosts();

        // Dead members go first, because etcd admits no new one while one is missing.
        _removals.ForgetReplaced();
        _removals.Remove(_roster.Unlisted.Where(known => !known.IsAlive));
        _removals.RevokeFormerNodes();

        // From here on, the first hosts of a new cluster count as joined and running.
        CreateCluster();
        var upgrades = new UpgradePlanner(_survey, _roster, [.. Running], _joining);
        Add(_kubeletCertificates.Record());
        Add(_bgp.Steps());
        Add(_endpoint.Steps());
        JoinServers();

        // Control planes are upgraded once the quorum is whole, and before any worker is newer than they are. So new workers usually join
        // afterwards. But each upgrade waits for the file's health checks, and storage may heal only once a lost worker is replaced.
        if (_survey.HasHealthChecks)
            AddWorkers();
        UpgradeControlPlanes(upgrades);
        if (!_survey.HasHealthChecks)
            AddWorkers();

        // Living hosts go only when their successors have joined.
        _removals.Remove(_roster.Unlisted.Where(known => known.IsAlive));
        ChangeWorkersAndCleanUp(upgrades);
        ConfigureCluster();

        var areHostsChanging = _survey.Cluster is not null && _draft.Steps.Count > 0;
        _draft.Problems.AddRange(_addOns.Problems(areHostsChanging));
        Add(_addOns.Steps());
        Add(_kubeletCertificates.Verification(_draft.Steps));
        return Finish(areHostsChanging);
    }

    private void Add(IEnumerable<PlanStep> steps) => _draft.Steps.AddRange(steps);

    private void Add(SurveyedHost host, StepAction action, string description, Work work) =>
        _draft.Steps.Add(new PlanStep(host.Name, action, description, work));

    private void CheckHostsAndFile()
    {
        var history = new HistoryChecks(_survey);
        _draft.Problems.AddRange(history.Problems());
        _draft.Problems.AddRange(new HostChecks(_survey, _roster).Problems());
        _draft.Problems.AddRange(_etcd.Problems());
        _draft.Problems.AddRange(_endpoint.Problems());
        _draft.Problems.AddRange(_monitoring.Problems());
        _draft.Problems.AddRange(_kubeletCertificates.Problems(Running));

        _draft.Warnings.AddRange(Reached.SelectMany(host => host.Facts!.Warnings.Select(warning => $"{host.Name}: {warning}")));
        _draft.Warnings.AddRange(Joined.Sentences(ChangeKind.Kept));
        _draft.Warnings.AddRange(_survey.Cluster?.Warnings ?? []);
        _draft.Warnings.AddRange(_survey.Cluster?.Staying ?? []);
        _draft.Warnings.AddRange(history.Warnings());
        _draft.Warnings.AddRange(_endpoint.Warnings());
        _draft.Warnings.AddRange(_bgp.Warnings());
        _draft.Warnings.AddRange(_wireGuard.Warnings());
        _draft.Warnings.AddRange(_backups.Warnings());
        _draft.Warnings.AddRange(_monitoring.Warnings());
        _draft.Warnings.AddRange(_addOns.Warnings());
    }

    private void PrepareHosts()
    {
        Add(Reached.Installs(_survey.Version));
        Add(Joined.Repairs());
        Add(_monitoring.Installs());
        Add(_wireGuard.FirstSteps());
    }

    /// <summary>Does nothing if the cluster exists.</summary>
    private void CreateCluster()
    {
        if (_survey.Cluster is not null)
        {
            if (_survey.Restore is not null)
                _draft.Warnings.Add("the cluster exists, so no backup is restored; to take it back to one: ballast etcd snapshot restore");
            return;
        }
        StartEtcdHosts();

        var first = FirstControlPlane();
        if (first is null)
            return;
        _joining.Remove(first);

        var backup = _survey.Restore;
        if (backup is null)
        {
            Add(first, StepAction.Init, "Create the cluster", (run, cancel) => run.Machines.InitAsync(first.Name, cancel));
            return;
        }
        _draft.Problems.AddRange(backup.Problems ?? []);
        _draft.Warnings.AddRange(backup.Warnings ?? []);
        var description = $"Restore the cluster from {backup.Name}";
        if (backup.WhyQuarantined is not null)
            description += $", in quarantine: {backup.WhyQuarantined}";
        Add(first, StepAction.Restore, description, (run, cancel) => run.Machines.RestoreAsync(first.Name, cancel));
    }

    private void StartEtcdHosts()
    {
        // The restore starts these members itself.
        _joining.RemoveAll(_survey.RestoringEtcdHosts.Contains);

        // If an interrupted run has begun the first member on some host, that host is first again.
        var hosts = _joining.Where(host => host.Role == ClusterFileRole.Etcd);
        foreach (var host in hosts.OrderBy(host => host.Facts!.Unfinished != Unfinished.FirstMember))
            Add(host, StepAction.StartEtcd, "Start an etcd member", (run, cancel) => run.Machines.StartEtcdAsync(host.Name, cancel));
        _joining.RemoveAll(host => host.Role == ClusterFileRole.Etcd);
    }

    /// <summary>The one on which an interrupted run has begun to create the cluster, or else the first in the file.</summary>
    private SurveyedHost? FirstControlPlane()
    {
        var planes = _joining.FindAll(host => host.Role == ClusterFileRole.ControlPlane);
        var begun = planes.Find(host => host.Facts!.Unfinished is not (Unfinished.Nothing or Unfinished.Join));
        return begun ?? planes.FirstOrDefault();
    }

    private void JoinServers()
    {
        Join(ClusterFileRole.Etcd, StepAction.JoinEtcd);
        Add(_etcd.Steps());
        Join(ClusterFileRole.ControlPlane, StepAction.JoinControlPlane);
        Add(_etcd.Keys());
        Join(ClusterFileRole.Witness, StepAction.JoinWitness);
    }

    private void Join(ClusterFileRole role, StepAction action)
    {
        foreach (var host in _joining.Where(host => host.Role == role))
        {
            var description = $"{(host.Facts!.IsEmpty ? "Join" : "Finish joining")} as a {HostChecks.Word(role)}";
            var step = new PlanStep(host.Name, action, description, (run, cancel) => run.Provisioner.JoinAsync(host.Name, role, cancel))
            {
                Around = (run, joins, cancel) => run.Provisioner.AdmitAsync(role, joins, cancel),
                Pace = role == ClusterFileRole.Worker ? Pace.Parallel : Pace.OneAtATime,
                GoesOn = role == ClusterFileRole.Worker,
            };
            _draft.Steps.Add(step);
        }
    }

    private void AddWorkers()
    {
        Join(ClusterFileRole.Worker, StepAction.JoinWorker);
        Add(_addOns.Images());
        LabelNodes();
    }

    private void UpgradeControlPlanes(UpgradePlanner upgrades)
    {
        if (_kubeletCertificates.GoFirst(Running))
            Add(upgrades.Kubelets(ClusterFileRole.ControlPlane, ClusterFileRole.Worker));
        Add(upgrades.Servers());
        Add(upgrades.Kubelets(ClusterFileRole.ControlPlane));
    }

    /// <summary>No worker gets ahead of a control plane that cannot be upgraded.</summary>
    private void ChangeWorkersAndCleanUp(UpgradePlanner upgrades)
    {
        var behind = Joined.FirstOrDefault(host => host.Role == ClusterFileRole.ControlPlane && StaysBehind(host.Facts!));
        if (behind is not null)
        {
            _draft.Skipped.Add($"no worker is changed until {behind.Name} runs this build");
            return;
        }
        Add(upgrades.Workers());
        Add(upgrades.Kubelets(ClusterFileRole.Worker));
        Add(Running.CleanUps());
    }

    private bool StaysBehind(HostFacts facts)
    {
        var cannotBeChanged = facts.Has(ChangeKind.Blocked) || facts.Has(ChangeKind.Held);
        var getsThisBuild = facts.Has(ChangeKind.Program);
        return cannotBeChanged && !getsThisBuild && facts.Build != _survey.Version;
    }

    /// <summary>A Node is in the API, so a host that is down gets its labels too.</summary>
    private void LabelNodes()
    {
        if (_survey.KeepsLabels)
            return;

        // Each node has its line in the plan. But the first step sends one request for all, and the others only share its outcome.
        Dictionary<string, NodeMetadata> nodes = [];
        Task? sent = null;
        Work work = (run, cancel) => sent ??= run.Agents.ControlPlane.AskAsync(new LabelNodes(nodes), cancel);

        foreach (var host in _survey.Hosts.Where(host => host.IsNode))
        {
            var usual = host.Role == ClusterFileRole.ControlPlane ? NodeMetadata.OfControlPlane : NodeMetadata.None;
            var node = _roster.Of(host)?.Node ?? new(IsAlive: false, IsUpgrading: false, usual, usual);
            var changes = node.Metadata.ChangesTo(node.Metadata.With(host.Metadata, node.Managed));

            // A label that the Node has already must still be recorded as the file's, or it would stay when it leaves the file.
            if (changes.Count == 0)
                changes = node.Managed.ChangesTo(host.Metadata);
            if (changes.Count == 0)
                continue;

            nodes[host.Name] = host.Metadata;
            Add(host, StepAction.Label, $"Set labels and taints: {string.Join(", ", changes)}", work);
        }
    }

    /// <summary>What needs all hosts to have joined, and to run this build.</summary>
    private void ConfigureCluster()
    {
        Add(_backups.Steps());
        Add(_monitoring.Steps());
        _draft.Skipped.AddRange(_wireGuard.Skipped(_draft.Steps));
        Add(_wireGuard.LastSteps(_draft.Steps));
        EncryptSecrets();
    }

    /// <summary>It needs every control plane to run this build, and backups that work.</summary>
    private void EncryptSecrets()
    {
        var areEncrypted = _survey.Cluster?.AreSecretsEncrypted;
        var isWantedOff = _survey.EncryptSecrets == false || (_survey.EncryptSecrets is null && _survey.Run is not null);
        if (areEncrypted == true && isWantedOff)
            _draft.Warnings.Add("Secrets stay encrypted: encryptSecrets cannot be turned off");
        if (areEncrypted != false || _survey.EncryptSecrets != true)
            return;

        var absent = _survey.Hosts.Except(Running).Except(_joining).FirstOrDefault(host => host.Role != ClusterFileRole.Worker);
        if (absent is not null)
        {
            _draft.Skipped.Add($"Secrets get no new key while {absent.Name} is away");
            return;
        }

        const string Description = "Encrypt Secrets: restart the API servers, rewrite all, and defragment etcd";
        Work work = (run, cancel) => run.Provisioner.EncryptSecretsAsync(run, cancel);
        _draft.Steps.Add(
            new PlanStep("", StepAction.EncryptSecrets, Description, work) { Effect = StepEffect.Restarting("kube-apiserver") }
        );
    }

    /// <summary>Checks the steps as a whole, and adds what follows from them.</summary>
    private Plan Finish(bool areHostsChanging)
    {
        foreach (var step in _draft.Steps)
            _removals.WarnOfLocalVolumes(step.Known);
        new QuorumChecks(_survey, _roster, [.. Running], _draft).Run();
        if (_survey.Cluster?.IsRotatingCas == true && (_joining.Count > 0 || _draft.Has(StepAction.AddEtcdMember)))
            _draft.Problems.Add("no host can join while the CAs are being replaced: finish that first, with ballast certs rotate-ca");

        var effects = new PlanEffects(_survey);
        _draft.Problems.AddRange(effects.Problems(_draft.Steps));
        _draft.Warnings.AddRange(effects.Warnings(_draft.Steps));

        var steps = _draft.Problems.Count > 0 ? [] : effects.Complete(_draft.Steps);
        var skippedAddOns = _addOns.Skipped(areHostsChanging).ToList();
        return new Plan(steps, _draft.Problems, _draft.Warnings, [.. SkippedHosts(), .. _draft.Skipped, .. skippedAddOns])
        {
            SkippedAddOns = skippedAddOns,
            Backups = _backups.Wanted,
            Monitoring = _monitoring.Wanted,
        };
    }

    private IEnumerable<string> SkippedHosts()
    {
        foreach (var host in _survey.Hosts.Where(host => host.IsDown && _roster.Of(host) is not null))
            yield return $"{host.Name} is left as it is: {host.Error}";

        var hosts = _survey.Cluster is null ? Reached : Joined;
        foreach (var sentence in hosts.Sentences(ChangeKind.Blocked, ChangeKind.Held))
            yield return sentence;

        foreach (var host in Joined.Where(host => host.Facts!.IsStopped))
            yield return $"{host.Name} is left as it is: its kubelet does not run; see on it: systemctl status kubelet";
    }
}
