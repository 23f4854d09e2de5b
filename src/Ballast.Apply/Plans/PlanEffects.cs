using Ballast.Admin.Configuration;
using Ballast.Apply.Drains;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Plans;

/// <summary>What follows for the cluster from the restarts and drains of a plan's steps.</summary>
internal sealed class PlanEffects(Survey survey)
{
    /// <summary>The turns that restart a component of Kubernetes, or one that the API depends on.</summary>
    private static readonly StepAction[] NeedCanary =
    [
        StepAction.UpgradeEtcd,
        StepAction.UpgradeControlPlane,
        StepAction.UpgradeWorker,
        StepAction.ConfigureKubelet,
        StepAction.TrustIssuer,
        StepAction.UpdateEndpoint,
        StepAction.UseEtcdMembers,
        StepAction.ConfigureBgp,
        StepAction.EncryptSecrets,
    ];

    private readonly IReadOnlyList<KnownHost> _known = survey.Cluster?.Hosts ?? [];

    /// <summary>The steps with their outages, and with a canary for each kind of change and of host.</summary>
    public List<PlanStep> Complete(IReadOnlyList<PlanStep> steps)
    {
        var planes = _known.Count(host => host.Role == ClusterFileRole.ControlPlane);
        var voters = _known.Count(host => host.Member is { IsLearner: false });
        HashSet<(StepAction, ClusterFileRole?)> withCanary = [];
        List<PlanStep> complete = [];
        foreach (var step in steps)
        {
            if (step.Action == StepAction.JoinControlPlane)
                planes++;
            if (AddsMember(step))
                voters++;
            string[] outages = [.. ApiOutages(step, planes, voters), .. DrainOutages(step, earlier: complete)];
            var role = survey.Hosts.FirstOrDefault(host => host.Name == step.Host)?.Role;

            // Only the first step of its kind and role is new to the set.
            var isCanary = NeedCanary.Contains(step.Action) && ChangesItsHost(step) && withCanary.Add((step.Action, role));
            complete.Add(
                step with
                {
                    Effect = step.Effect with { Outages = outages },
                    CanarySeconds = isCanary ? (int)survey.CanaryPeriod.TotalSeconds : 0,
                }
            );
        }
        return complete;
    }

    public IEnumerable<string> Problems(IEnumerable<PlanStep> steps) =>
        from drain in DrainsOf(steps)
        from obstacle in drain.Obstacles.Distinct()
        select $"{drain.Node} cannot be drained: {obstacle}";

    public IEnumerable<string> Warnings(IEnumerable<PlanStep> steps) => DrainsOf(steps).SelectMany(drain => drain.Warnings).Distinct();

    private bool AddsMember(PlanStep step) =>
        step.Action is StepAction.JoinWitness or StepAction.JoinEtcd or StepAction.AddEtcdMember
        || (step.Action == StepAction.JoinControlPlane && survey.Cluster?.ExternalEtcd is null && !survey.HasEtcdHosts);

    /// <summary>Also the end of an interrupted change, which nobody has watched yet.</summary>
    private bool ChangesItsHost(PlanStep step) =>
        step.Effect.Restarts.Count > 0
        || survey.Hosts.Any(host => host.Name == step.Host && host.Facts?.Unconfirmed is { Components.Count: > 0 });

    private IEnumerable<string> ApiOutages(PlanStep step, int planes, int voters)
    {
        if (survey.Cluster is null)
            yield break;
        var host = step.Host.Length > 0 ? step.Host : _known.FirstOrDefault(known => known.Role == ClusterFileRole.ControlPlane)?.Name;
        if (planes == 1 && step.Effect.Restarts.Contains("kube-apiserver"))
            yield return $"the API is down while {host} restarts its API server: it is the only control plane";
        if (voters <= 2 && step.Effect.Restarts.Contains("etcd"))
            yield return $"the API is down while {host} restarts its etcd member: etcd has no quorum without it";
    }

    private IEnumerable<string> DrainOutages(PlanStep step, List<PlanStep> earlier) =>
        DrainsOf([step])
            .SelectMany(drain =>
                drain.Outages.Concat(
                    from later in drain.LaterOutages
                    where earlier.Exists(other => other.Host == later.After && other.Effect.Drains)
                    select later.Sentence
                )
            );

    private IEnumerable<DrainForecast> DrainsOf(IEnumerable<PlanStep> steps) =>
        survey.Drains.IntersectBy(steps.Where(step => step.Effect.Drains).Select(step => step.Host), drain => drain.Node);
}
