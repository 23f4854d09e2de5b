using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>Kubelets get serving certificates for the file's names and addresses, before any API server asks for them.</summary>
internal sealed class KubeletCertificatePlanner(Survey survey, Roster roster)
{
    private readonly bool _areRequested = SharedKubeletConfiguration.RequestsServingCertificates(survey.Configuration);

    private bool BeginsToVerify => survey is { Configuration.VerifiesKubelets: true, Cluster.VerifiesKubelets: false };

    /// <summary>The entries of the cluster's record that change; null for one that goes.</summary>
    public IReadOnlyDictionary<string, string?> Changes()
    {
        var recorded = survey.Cluster?.NodeAddresses ?? new Dictionary<string, string>();
        var changes = new Dictionary<string, string?>();
        foreach (var gone in roster.Replaced.Select(r => r.Old).Concat(survey.Prunes(PruneScope.Hosts) ? roster.Unlisted : []))
            changes[gone.Name] = null;
        // A host that is down may not have told its name.
        foreach (
            var host in survey.Hosts.Where(host => _areRequested && host.IsNode && (host.Facts is not null || roster.Of(host) is not null))
        )
            changes[host.Facts is null ? roster.Of(host)!.Name : host.Name] = string.Join(
                ',',
                host.CertSans.Prepend(host.Address).Distinct()
            );
        return changes.Where(entry => recorded.GetValueOrDefault(entry.Key) != entry.Value).ToDictionary();
    }

    /// <summary>Whether all kubelets take their settings before the control planes do. None may be newer than the API servers.</summary>
    public bool GoFirst(IEnumerable<SurveyedHost> running) => BeginsToVerify && !running.Any(NeedsUpgrade);

    /// <summary>The profile needs its kubelets to go first.</summary>
    public IEnumerable<string> Problems(IEnumerable<SurveyedHost> running) =>
        BeginsToVerify && survey.Configuration.HasCisProfile && !GoFirst(running)
            ? ["profile: cis cannot be turned on during an upgrade: apply the file without it first"]
            : [];

    public IEnumerable<PlanStep> Record() =>
        Changes().Count > 0
            ?
            [
                new(
                    "",
                    StepAction.RecordNodeAddresses,
                    "Record which addresses each kubelet may have in its certificate",
                    Ask.ControlPlane(new RecordNodeAddresses(Changes()))
                ),
            ]
            : [];

    /// <param name="steps">Those that come before it.</param>
    public IEnumerable<PlanStep> Verification(IEnumerable<PlanStep> steps) =>
        survey.Configuration.VerifiesKubelets && (survey.Cluster?.RefusesKubelets != false || steps.Any(MayChangeCertificate))
            ?
            [
                new(
                    "",
                    StepAction.VerifyKubelets,
                    "Wait until every kubelet's certificate can be verified",
                    Ask.ControlPlane(new VerifyKubelets())
                ),
            ]
            : [];

    private static bool NeedsUpgrade(SurveyedHost host) => !host.IsInstalled || host.Facts!.Has(ChangeKind.Program);

    private static bool MayChangeCertificate(PlanStep step) =>
        step.Action
            is StepAction.RecordNodeAddresses
                or StepAction.ConfigureKubelet
                or StepAction.JoinControlPlane
                or StepAction.JoinWorker;
}
