using System.CommandLine;
using Ballast.Admin.Adoption;
using Ballast.Admin.Hosts;

namespace Ballast.Commands;

/// <summary><c>ballast adopt</c>.</summary>
internal static class AdoptCommand
{
    public static Command Create()
    {
        var command = new Command(
            "adopt",
            "Take over this host from kubeadm, under its running pods. Control planes come first."
        ).WithExamples("ballast adopt --dry-run      # the checks, and what becomes of each flag", "ballast adopt", "ballast adopt --undo");
        var undo = new Option<bool>("--undo") { Description = "Give the host back to kubeadm, as it was." };
        var dryRun = InitCommand.DryRunOption();
        var wait = InitCommand.WaitOption();
        var ignored = HostSelection.IgnoredOption();
        dryRun.Description = "Check, and show the plan. Change nothing.";
        foreach (var option in new Option[] { undo, dryRun, ignored, wait })
            command.Options.Add(option);
        var output = new Output(command);
        command.OnRun(
            async (result, cancel) =>
            {
                var steps = new ConsoleSteps(TimeProvider.System);
                var adoption = new HostAdoption(QuickBuild.ProgramFor(new("/")), new ComponentChecks(), steps, TimeProvider.System)
                {
                    DryRun = result.GetValue(dryRun),
                    Timeout = InitCommand.Timeout(result, wait),
                    IgnorePreflightErrors =
                    [
                        .. result.GetValue(ignored)!.SelectMany(c => c.Split(',', StringSplitOptions.RemoveEmptyEntries)),
                    ],
                };
                var isNeeded = result.GetValue(undo)
                    ? await adoption.UndoAsync(cancel)
                    : await adoption.AdoptAsync(output.IsJson(result) ? Output.WriteJson : Show, cancel);
                await (output.IsJson(result) ? Console.Error : Console.Out).WriteLineAsync(
                    Outcome(adoption, result.GetValue(undo), isNeeded),
                    CancellationToken.None
                );
                return 0;
            }
        );
        return command;
    }

    private static string Outcome(HostAdoption adoption, bool isUndo, bool isNeeded) =>
        !isNeeded ? $"This host is {(isUndo ? "kubeadm's" : "Ballast's")} already: nothing to do."
        : adoption.DryRun ? "The checks have passed. Nothing was changed."
        : isUndo ? "This host is kubeadm's again, and healthy."
        : "This host is Ballast's, and healthy. Do not run kubeadm on it; ballast adopt --undo gives it back.\n"
            + "Go on with the next host, or on a control plane: ballast status";

    private static void Show(AdoptionPlan plan)
    {
        Console.WriteLine(
            $"{plan.Node} becomes a {(plan.IsControlPlane ? "control plane" : "worker")} of Kubernetes {plan.KubernetesVersion}."
        );
        foreach (var component in plan.Settings.GroupBy(setting => setting.Component))
        {
            Console.WriteLine(component.Key);
            foreach (var (_, setting, outcome, detail) in component.OrderBy(setting => setting.Outcome))
            {
                var more =
                    detail.Length == 0 ? ""
                    : outcome == SettingOutcome.Changed ? $" → {detail}"
                    : $" ({detail})";
                Console.WriteLine($"  {$"{outcome}".ToLowerInvariant(), -12}{setting}{more}");
            }
        }
        Console.WriteLine("All other flags and settings stay as they are.");
    }
}
