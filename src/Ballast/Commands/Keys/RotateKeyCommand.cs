using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Rotations;
using Ballast.Admin.Rotations.Keys;
using Ballast.Apply.Machines;
using Ballast.Apply.Operations;
using Ballast.Backups.Schedules;

namespace Ballast.Commands.Keys;

/// <summary><c>ballast keys rotate secrets</c> and <c>service-accounts</c>.</summary>
/// <param name="done">What the operator is told at the end.</param>
internal sealed class RotateKeyCommand(RotationKind kind, string done)
{
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the plan, and change nothing." };
    private readonly Option<bool> _yes = new("-y", "--yes") { Description = "Do not ask before a rotation begins." };
    private readonly Option<bool> _restart = new("--restart")
    {
        Description = "Give up an unfinished rotation, and begin with another key.",
    };
    private readonly Option<bool> _force = new("--force") { Description = "Drop the old key although its tokens may be in use." };
    private readonly Option<string?> _until = new Option<string?>("--until")
    {
        Description = "Stop after this stage.",
        HelpName = "STAGE",
    }.AcceptOnlyFromAmong(RotationStage.AcceptBoth.Name, RotationStage.Reissue.Name);

    // What -f asks of a control plane.
    private readonly Option<bool> _progress = new("--progress") { Hidden = true };
    private readonly Option<bool> _oneStage = new("--one-stage") { Hidden = true };

    public static Command Secrets() =>
        new RotateKeyCommand(
            RotationKind.Secrets,
            "Every Secret has the new key, and a new snapshot has no earlier value.\n"
                + "Earlier values are still in older backups, the change log, etcd's write-ahead log, and data that was set aside."
        ).Create("Encrypt all Secrets in etcd with a new key, or for the first time.");

    public static Command ServiceAccounts() =>
        new RotateKeyCommand(
            RotationKind.ServiceAccounts,
            "The key is replaced, and the old one's tokens are refused.\n"
                + "Until the next backup, a restore on new machines brings the old key back."
        ).Create("Replace the key that signs the tokens of service accounts, and the tokens of pods and Secrets.");

    public Command Create(string description)
    {
        var command = new Command(kind.Name, $"{description} If interrupted, run it again.")
        {
            _dryRun,
            _yes,
            _restart,
            _until,
            _progress,
            _oneStage,
        };
        command.WithExamples($"ballast {kind.Command} --dry-run", $"ballast {kind.Command} -f cluster.yaml");
        if (kind == RotationKind.ServiceAccounts)
            command.Options.Add(_force);
        var scope = new HostSetSelection(command);
        command.OnRun((result, cancel) => HereAsync(scope, result, cancel));
        return command.WithFile(OnMachinesAsync);
    }

    private async Task<int> HereAsync(HostSetSelection scope, ParseResult result, CancellationToken cancel)
    {
        var steps = new ConsoleSteps(TimeProvider.System);
        var time = TimeProvider.System;
        var rotation = new KeyRotation(kind, scope.Of(result), new KeyBackup(steps, time) { Kind = kind }.AwaitAsync, steps, time)
        {
            OneStage = result.GetValue(_oneStage),
            Force = result.GetValue(_force),
            Until = Until(result),
        };
        if (result.GetValue(_progress))
            Output.WriteJson(await rotation.PlanAsync(cancel));
        else if (rotation.OneStage)
            await rotation.RunAsync(result.GetValue(_restart), cancel);
        else
        {
            var state = await rotation.PlanAsync(cancel);
            var begins = state.NeedsNewKey || result.GetValue(_restart);
            var isWanted = IsWanted(state, begins, result);
            if (isWanted)
                await rotation.RunAsync(begins, cancel);
            Report(isWanted, result);
        }
        return 0;
    }

    private async Task<int> OnMachinesAsync(ClusterMachines machines, ParseResult result, CancellationToken cancel)
    {
        var rotation = new MachineRotation(machines, new ConsoleSteps(TimeProvider.System), TimeProvider.System)
        {
            Kind = kind,
            Options = result.GetValue(_force) ? [_force.Name] : [],
            Restart = result.GetValue(_restart),
            Until = Until(result),
            Planned = (state, begins) => IsWanted(state, begins, result),
        };
        Report(await rotation.RunAsync(cancel), result);
        return 0;
    }

    private RotationStage Until(ParseResult result) => RotationStages.Find(result.GetValue(_until) ?? "") ?? RotationStage.DropOld;

    private void Report(bool hasRun, ParseResult result) =>
        Console.WriteLine(
            !hasRun ? "Nothing was touched."
            : result.GetValue(_until) is { } stage ? $"The stage {stage} is done. To continue, run the command without --until."
            : done
        );

    private bool IsWanted(RotationState state, bool begins, ParseResult result)
    {
        Console.WriteLine(
            $"This {(begins ? "begins" : "continues")} a rotation of {kind.Subject} on "
                + $"{string.Join(", ", state.Hosts.Select(h => h.Name))}:"
        );
        foreach (var sentence in state.Plan)
            Console.WriteLine($"  - {sentence}");
        if (state.Hosts.Count == 1 && kind != RotationKind.Backups)
            Console.WriteLine("  - With one control plane, the API is away during each restart or defragmentation.");
        if (result.GetValue(_dryRun))
            return false;
        if (!begins || result.GetValue(_yes))
            return true;
        return Console.IsInputRedirected
            ? throw new ClusterException("that was not confirmed; nothing was touched", 2) { Hint = "run the same command with --yes" }
            : Prompt.Confirm("Begin?");
    }
}
