using System.CommandLine;
using Ballast.Admin.Upgrades;

namespace Ballast.Commands.Upgrade;

/// <summary><c>ballast upgrade plan</c>.</summary>
internal static class PlanCommand
{
    public static Command Create()
    {
        var command = new Command(
            "plan",
            "Show what apply would change on each host: versions, programs, flags. Changes nothing."
        ).WithExamples(
            "ballast upgrade plan",
            "ballast upgrade plan --extra-arg kube-apiserver:v=2",
            "ballast upgrade plan --config kubeadm.yaml -o json"
        );
        var scope = new HostSetSelection(command);
        var configuration = new ConfigurationOptions(command);
        var output = new Output(command);
        command.OnRun(
            async (result, cancel) =>
            {
                var upgrade = new ClusterUpgrade(
                    scope.Of(result),
                    Environment.ProcessPath!,
                    new ConsoleSteps(TimeProvider.System),
                    TimeProvider.System
                );
                var plan = await upgrade.PlanAsync(configuration.Of(result), cancel);
                output.Write(
                    result,
                    plan,
                    ("HOST", c => c.Host),
                    ("COMPONENT", c => c.Component),
                    ("CURRENT", c => c.Current),
                    ("TARGET", c => c.Target),
                    ("CHANGES", c => string.Join("; ", c.Changes))
                );
                if (!output.IsJson(result))
                    Console.WriteLine(
                        plan.Any(c => c.IsNeeded)
                            ? $"\nTo apply it, with the same flags: ballast upgrade apply{scope.Flags(result)}"
                            : "\nNothing to change."
                    );
                return 0;
            }
        );
        return command;
    }
}
