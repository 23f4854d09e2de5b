namespace Ballast.Apply.Plans;

/// <summary>
/// Which plans may follow those that a dry run has shown. Nobody has read them, so they must cost no more than was announced.
/// </summary>
internal static class FurtherPlans
{
    /// <summary>None of these adds or removes a host, an endpoint or a key.</summary>
    private static readonly StepAction[] Converging =
    [
        StepAction.Install,
        StepAction.Repair,
        StepAction.UpgradeEtcd,
        StepAction.UpgradeControlPlane,
        StepAction.UpgradeWorker,
        StepAction.ConfigureKubelet,
        StepAction.CleanUp,
        StepAction.Label,
        StepAction.UpdateEndpoint,
        StepAction.ConfigureBgp,
        StepAction.UseEtcdMembers,
        StepAction.VerifyKubelets,
        StepAction.RecordNodeAddresses,
        StepAction.Backups,
        StepAction.Monitoring,
        StepAction.TrustMonitors,
    ];

    /// <summary>A host that is set up in this run had nothing running that a restart could disturb.</summary>
    private static readonly StepAction[] SettingUp =
    [
        StepAction.StartEtcd,
        StepAction.Init,
        StepAction.Restore,
        StepAction.JoinEtcd,
        StepAction.JoinControlPlane,
        StepAction.JoinWitness,
        StepAction.JoinWorker,
    ];

    /// <summary>A <see cref="Plan.IsPreliminary"/> plan has announced restarts, and no drain.</summary>
    public static bool MayFollowPreliminary(Plan plan) => !plan.Steps.Any(step => step.Effect.Drains);

    /// <param name="shown">The first plan of the run.</param>
    /// <param name="last">The one that was carried out last. A host's step that has not helped there is not repeated.</param>
    public static bool MayFollow(Plan further, Plan shown, Plan last)
    {
        if (further.Steps.Count == 0)
            return false;
        var wasAnnounced = further.Steps.All(step => Converging.Contains(step.Action) && IsWithin(step, shown));
        var repeated = further.Steps.IntersectBy(last.Steps.Select(step => step.Key), step => step.Key);
        return wasAnnounced && !repeated.Any(step => step.Host.Length > 0);
    }

    private static bool IsWithin(PlanStep further, Plan shown)
    {
        // Even a node that was drained once has pods again.
        if (further.Effect.Drains)
            return false;
        var onHost = shown.Steps.Where(step => step.Host == further.Host || step.Host.Length == 0).ToList();
        if (shown.IsPreliminary || onHost.Exists(step => SettingUp.Contains(step.Action)))
            return true;
        return !further.Effect.Restarts.Except(onHost.SelectMany(step => step.Effect.Restarts)).Any();
    }
}
