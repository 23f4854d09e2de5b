using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>
/// Decides what the control planes do when the hosts of the role etcd change, appear or disappear. New members join first, then the API
/// servers follow, and only then old members leave. Each step follows from the facts, so a move can be continued or turned around.
/// </summary>
internal sealed class EtcdPlanner(Survey survey, Roster roster)
{
    /// <summary>The client URLs of the members that the API is to use.</summary>
    public IReadOnlyList<string> Members =>
        [.. (survey.HasEtcdHosts ? survey.Hosts.Where(h => h.Role == ClusterFileRole.Etcd) : Planes).Select(host => UrlOf(host.Address))];

    /// <summary>A member that can give the key of etcd's CA to a new one; null if there is none.</summary>
    public SurveyedHost? KeyHolder => roster.Voters.FirstOrDefault(host => host.Facts!.Etcd.HasCaKey);

    private IReadOnlyList<string>? StoredMembers => survey.Cluster?.ExternalEtcd;

    private IEnumerable<SurveyedHost> Planes =>
        survey.Hosts.Where(h => h is { Role: ClusterFileRole.ControlPlane, Facts.IsFinished: true });

    /// <summary>The members of an etcd that Ballast did not set up are never among the cluster's hosts.</summary>
    private bool MovesToPlanes =>
        !survey.HasEtcdHosts && StoredMembers is not null && roster.Unlisted.Any(k => k.Role == ClusterFileRole.Etcd);

    private bool DoMembersChange =>
        survey.Cluster is not null && (survey.HasEtcdHosts ? StoredMembers?.SequenceEqual(Members) != true : MovesToPlanes);

    public static string UrlOf(string address) => $"https://{address.WithPort(2379)}";

    public IEnumerable<string> Problems()
    {
        if (!DoMembersChange)
            yield break;
        if (KeyHolder is null)
            yield return StoredMembers is null
                ? "etcd cannot move: no control plane with a healthy member has the key of etcd's CA"
                : $"no host of the file has a healthy member of the etcd at {string.Join(", ", StoredMembers)}. If Ballast has set that up, add "
                    + "--prune=hosts. If not, it is never changed: its owner adds and removes members, and the file names it in etcd.external";
        if (survey.Cluster!.OverridesEtcdServers)
            yield return "the API servers cannot follow etcd's members while apiServer.extraArgs has etcd-servers: remove that first";
        foreach (var host in survey.Hosts.Where(host => host.Role == ClusterFileRole.ControlPlane && CannotRestartApiServer(host)))
            yield return $"etcd's members cannot change while the API server of {host.Name} cannot follow: start that host, or take it "
                + "out of the file and add --prune=hosts";
    }

    public IEnumerable<PlanStep> Steps()
    {
        if (survey.Cluster is null)
            return [];

        List<PlanStep> steps = [];
        if (MovesToPlanes)
        {
            steps.AddRange(KeysFor(Planes));
            steps.AddRange(Planes.Where(plane => roster.Of(plane)?.Member is not { IsLearner: false }).Select(AddMember));
        }
        if (!survey.Cluster.OverridesEtcdServers)
            steps.AddRange(Planes.Where(UsesOutdatedMembers).Select(UseMembers));
        if (DoMembersChange)
            steps.Add(StoreMembers());
        if (survey.HasEtcdHosts)
            steps.AddRange(Planes.Where(HasMember).Select(RemoveMember));
        return steps;
    }

    /// <summary>Gives control planes the key of etcd's CA. Without it, nothing would renew an API server's certificate for etcd.</summary>
    public IEnumerable<PlanStep> Keys()
    {
        var canBeCopied = survey.Cluster is null || (KeyHolder is not null && !survey.Cluster.IsRotatingCas);
        if (!survey.HasEtcdHosts || !canBeCopied)
            return [];
        return KeysFor(survey.Hosts.Where(host => host is { Role: ClusterFileRole.ControlPlane, Facts: not null }));
    }

    private static bool CannotRestartApiServer(SurveyedHost host) =>
        host.Facts is null || host.Facts.IsStopped || host.Facts.Has(ChangeKind.Held);

    private bool HasMember(SurveyedHost plane) => plane.Facts!.Etcd.HasMember || roster.Of(plane)?.Member is not null;

    private bool UsesOutdatedMembers(SurveyedHost plane) =>
        !plane.Facts!.IsStopped && plane.Facts.Etcd.Servers.Any(urls => IsOutdated(urls, plane));

    private PlanStep AddMember(SurveyedHost plane)
    {
        var work = Ask.Host(plane.Name, new AddEtcdMember(ClusterDocuments.Of(survey.Configuration)));
        return new PlanStep(plane.Name, StepAction.AddEtcdMember, "Start an etcd member", work);
    }

    private PlanStep RemoveMember(SurveyedHost plane)
    {
        var work = Ask.Host(plane.Name, new RemoveEtcdMember());
        var known = roster.Of(plane);
        return new PlanStep(plane.Name, StepAction.RemoveEtcdMember, "Remove its etcd member", work)
        {
            Known = known is null ? null : known with { Node = null }, // Its Node stays.
        };
    }

    private static PlanStep StoreMembers() =>
        new("", StepAction.StoreEtcdMembers, "Store etcd's new members", (run, cancel) => run.Provisioner.StoreEtcdMembersAsync(cancel));

    private PlanStep UseMembers(SurveyedHost plane)
    {
        var ofApiServer = survey.HasEtcdHosts || survey.SharesStackedMembers ? Members : [UrlOf(plane.Address)];
        var work = Turn.OfManifests(plane, new UseEtcdMembers(Members, ofApiServer));
        return new(plane.Name, StepAction.UseEtcdMembers, "Restart the API server with etcd's new members", work)
        {
            Effect = StepEffect.Restarting(
                plane.Facts!.Backups is null ? ["kube-apiserver"] : ["kube-apiserver", BackupSettings.Component]
            ),
        };
    }

    private IEnumerable<PlanStep> KeysFor(IEnumerable<SurveyedHost> planes) =>
        from host in planes
        where !host.Facts!.Etcd.HasCaKey
        select new PlanStep(host.Name, StepAction.CopyEtcdKey, "Get the key of etcd's CA", CopyKeyAsync);

    private async Task CopyKeyAsync(StepContext run, CancellationToken cancel)
    {
        // In a new cluster, every host of etcd has it by now.
        var holder = KeyHolder ?? survey.Hosts.First(host => host.Role == ClusterFileRole.Etcd);
        var key = await run.Agents[holder.Name].AskAsync(new ReadEtcdKey(), cancel);
        await run.Agents[run.Step.Host].AskAsync(new WriteEtcdKey(key), cancel);
    }

    private bool IsOutdated(string[] urls, SurveyedHost plane)
    {
        if (survey.HasEtcdHosts)
            return !urls.ToHashSet().SetEquals(Members);

        // With stacked etcd, any list will do that has the host's own member. One without it may lead there by another name, so it is
        // outdated only if we know that its members are leaving.
        if (urls.Contains(UrlOf(plane.Address)))
            return false;
        return MovesToPlanes || roster.Unlisted.Any(known => known.Node is null && urls.Contains(UrlOf(known.Address)));
    }
}
