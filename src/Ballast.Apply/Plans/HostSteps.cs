using Ballast.Admin.Hosts;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Plans;

/// <summary>The steps that follow from one host's facts alone, and need no turn.</summary>
internal static class HostSteps
{
    extension(IEnumerable<SurveyedHost> hosts)
    {
        public IEnumerable<PlanStep> Installs(string version) =>
            from host in hosts
            let missing = Missing(host, version)
            where missing.Length > 0
            select new PlanStep(host.Name, StepAction.Install, $"Install {string.Join(", ", missing)}", (run, cancel) =>
                run.Machines.InstallAsync(host.Name, cancel)
            )
            {
                Pace = Pace.Parallel,
                GoesOn = true,
            };

        public IEnumerable<PlanStep> Repairs() => hosts.Steps(Remedy.Repair, StepAction.Repair, "Repair", Pace.AllServers);

        public IEnumerable<PlanStep> CleanUps() => hosts.Steps(Remedy.CleanUp, StepAction.CleanUp, "Clean up", Pace.Parallel);

        private IEnumerable<PlanStep> Steps(Remedy remedy, StepAction action, string title, Pace pace) =>
            from host in hosts
            let changes = host.Facts!.Needing(remedy)
            where changes.Count > 0
            select new PlanStep(host.Name, action, $"{title}: {InWords(changes)}", (run, cancel) =>
                run.Machines.ChangeAsync(host.Name, remedy, cancel)
            )
            {
                Effect = StepEffect.Restarting(changes.Where(change => change.LeadsToRestart).Select(change => change.Component)),
                Pace = pace,
                GoesOn = true,
            };

        /// <summary>The differences that no step removes.</summary>
        public IEnumerable<string> Sentences(params ChangeKind[] kinds) =>
            from host in hosts
            from change in host.Facts!.Changes
            where kinds.Contains(change.Kind)
            select $"{host.Name}: {change.Text}";
    }

    /// <summary>A new build is the same news for every component.</summary>
    public static string InWords(IReadOnlyList<HostChange> changes)
    {
        if (changes[0].Remedy != Remedy.Upgrade)
            return string.Join(", ", changes.Select(change => change.Text));
        var isNewBuild = changes.Any(change => change.Kind == ChangeKind.Program);
        var texts = changes
            .Where(change => !isNewBuild || change.Kind != ChangeKind.Image)
            .Select(change => change.Kind == ChangeKind.Program ? change.Text : $"{change.Component} {change.Text}");
        return string.Join("; ", texts.Distinct());
    }

    private static string[] Missing(SurveyedHost host, string version) =>
        [
            .. host.IsInstalled ? [] : (string[])[$"ballast {version}"],
            .. host.Facts!.MissingPackages,
            .. host.Facts.MissingExtraPackages,
            .. host.Facts.StaleFiles,
        ];
}
