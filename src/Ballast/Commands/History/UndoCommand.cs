using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Apply.Machines;
using Ballast.Backups.Undo;
using Ballast.Client;
using Ballast.Commands.Etcd;
using Ballast.ComponentBase.Flags;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Commands.History;

/// <summary><c>ballast undo</c>.</summary>
internal sealed class UndoCommand
{
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the plan and the diff, but change nothing." };
    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Do not ask." };
    private readonly Option<bool> _prune = new("--prune") { Description = "Delete the selected objects that did not exist then." };
    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Delete and create those that differ in an immutable field.",
    };
    private readonly Option<bool> _finalizers = new("--remove-finalizers")
    {
        Description = "Skip the clean-up of those that are still terminating.",
    };
    private readonly Option<bool> _newUids = new("--new-uids") { Description = "Create copies, with new uids and without a status." };
    private readonly Option<string?> _plan = new("--plan")
    {
        Description = "Go ahead only if the plan is still the one that --dry-run has shown with this id.",
        HelpName = "ID",
    };
    private readonly Option<string> _timeout = new("--timeout")
    {
        Description = "How long to wait for a deletion or a webhook.",
        HelpName = "DURATION",
        DefaultValueFactory = _ => "2m",
    };

    private readonly ObjectOptions _objects;
    private readonly TimeOption _to;
    private readonly HostSetSelection _scope;
    private readonly BackupTargetSelection _target;
    private readonly KubeconfigOption _kubeconfig;
    private readonly Option<string?> _cluster;
    private readonly Output _output;

    private UndoCommand(Command command)
    {
        _objects = new(command);
        _to = new(command, "--to", "The moment to go back to.") { Required = true };
        foreach (var option in (Option[])[_dryRun, _yes, _prune, _replace, _finalizers, _newUids, _plan, _timeout])
            command.Options.Add(option);
        _scope = new(command);
        _target = new BackupTargetSelection(command, _scope).WithKey(command);
        _kubeconfig = new(command);
        _cluster = BackupClusterOption.AddTo(command);
        _output = new(command);
    }

    public static Command Create()
    {
        var command = new Command(
            "undo",
            "Bring objects back as they were, in the running cluster. Exit code 3 if something cannot come back."
        ).WithExamples(
            "ballast undo namespace/prod --to 10:42 --dry-run",
            "ballast undo deployment/web -n prod --to 15m",
            "ballast undo -n prod -l app=web --to rev:81234 -f cluster.yaml",
            "ballast undo namespace/prod --to 15m --kubeconfig admin.conf --target s3://bucket/prod --key backup.key"
        );
        var undo = new UndoCommand(command);
        command.OnRun(undo.RunAsync);
        return command.WithFile(undo.RunRemotelyAsync);
    }

    private static void Confirm()
    {
        if (!Prompt.Confirm("Go ahead?"))
            throw new ClusterException("the undo was not confirmed; nothing was touched", 2) { Hint = "add --yes" };
    }

    private static void Print(UndoReport plan)
    {
        if (plan.Steps is [])
            Console.WriteLine($"Nothing to undo: all is as it was at {plan.Time:u}.");
        else
            DiffTable.Write(["ACTION", "NAMESPACE", "OBJECT", "NOTE"], [.. plan.Steps.Select(step => (CellsOf(step), step.Diff))]);

        static string[] CellsOf(StepReport step) =>
            [
                $"{step.Action}".ToLowerInvariant(),
                step.Namespace,
                step.Object,
                step.Problem is { } problem ? $"✗ {problem}" : step.Note ?? "",
            ];
    }

    private static void PrintOutcome(UndoPlan plan)
    {
        foreach (var step in plan.Steps.Where(step => step.Problem is not null))
            Console.WriteLine(UntrustedText.Printable($"✗ {step.Object}: {step.Problem}"));
        var done = plan.Steps.Count(step => step.Done);
        var all = plan.Steps.Count(step => step is not { Action: UndoAction.Skip, Problem: null });
        Console.WriteLine(
            $"{done} of {all} objects are back at {plan.Time:u}."
                + (done < all ? $" To go on, run it again with --to rev:{plan.Revision}." : "")
        );
    }

    private async Task<int> RunAsync(ParseResult result, CancellationToken cancel)
    {
        var selection = _objects.Of(result);
        var to = _to.Of(result)!;
        var options = OptionsOf(result);
        var isJson = _output.IsJson(result);
        if (selection is { Names: [], Labels.IsEverything: true })
            throw new ClusterException("name what to bring back, like namespace/prod, deployment/web or -l app=web", 2);
        if (isJson && Asks(result))
            throw new ClusterException("-o json shows no plan to confirm: add --dry-run or --yes", 2);
        using var named = _kubeconfig.Connect(result, _scope, _target);
        if (named is null && result.GetValue(_cluster) is not null)
            throw new ClusterException("--cluster is only for --kubeconfig: a control plane knows its cluster", 2);
        var hosts = named is null ? _scope.Of(result) : null;
        _scope.ProvideEtcdPrograms(result);
        return await _target.WithStoreAsync(result, async store =>
        {
            var steps = new ConsoleSteps(TimeProvider.System);
            using var own = hosts is null
                ? null
                : ClientFactory.Create(await ApiFailures.TranslateAsync(() => KubeconfigAsync(hosts, steps, cancel)), "ballast");
            var undo = new ClusterUndo(store, named ?? own!, hosts?.First, options, steps, TimeProvider.System)
            {
                Cluster = result.GetValue(_cluster),
            };
            var plan = await undo.PlanAsync(selection, to, cancel);
            if (result.GetValue(_plan) is { } confirmed && confirmed != plan.Id)
                throw new ClusterException("the cluster has changed, so the plan is not the one that was confirmed; nothing was touched")
                {
                    Hint = "run it again, and read the new plan",
                };
            if (!isJson && result.GetValue(_plan) is null)
                Print(plan.Report(before: null));
            if (!isJson && result.GetValue(_dryRun) && plan.Steps.Any(step => step.Action != UndoAction.Skip))
                await Console.Error.WriteLineAsync($"To run exactly this, use --to rev:{plan.Revision} --plan {plan.Id}.");
            string? before = null;
            if (!result.GetValue(_dryRun) && plan.Steps.Any(step => step.Action != UndoAction.Skip))
            {
                if (Asks(result))
                    Confirm();
                before = $"{await undo.NowAsync(cancel)}";
                await Console.Error.WriteLineAsync(
                    $"To repeat this, use --to rev:{plan.Revision}; to take it back, --to {before} --prune."
                );
                await undo.RunAsync(plan, cancel);
            }
            if (isJson)
                Output.WriteJson(plan.Report(before));
            else if (before is not null)
                PrintOutcome(plan);
            return plan.Steps.Any(step => step.Problem is not null) ? 3 : 0;
        });
    }

    /// <summary>What is to come back may be the binding of admin.conf.</summary>
    private static async Task<string> KubeconfigAsync(IHostSet hosts, ISteps steps, CancellationToken cancel)
    {
        using var api = ClientFactory.Create(hosts.Kubeconfig, "ballast");
        try
        {
            await api.Resources<V1ClusterRoleBinding>().ListAsync(ListScope.One(null, "cluster-admin"), cancel);
            return hosts.Kubeconfig;
        }
        catch (HttpOperationException refused) when (refused.IsForbidden)
        {
            var superAdmin = hosts.First.Kubeconfig("super-admin.conf");
            if (!File.Exists(superAdmin))
                throw new ClusterException($"{Path.GetFileName(hosts.Kubeconfig)} has lost its permissions: {refused.StatusMessage}")
                {
                    Hint = $"this command on a control plane that has {superAdmin}, or put that file back",
                };
            steps.Warn($"{Path.GetFileName(hosts.Kubeconfig)} has lost its permissions, so super-admin.conf is used");
            return superAdmin;
        }
    }

    /// <summary>The control plane has no terminal to ask on. So it plans twice, and the second plan must be the first.</summary>
    private async Task<int> RunRemotelyAsync(ClusterMachines machines, ParseResult result, CancellationToken cancel)
    {
        _target.RefuseWithFile(result);
        var typed = ClusterFileSelection.Typed(result);
        var host = (await machines.AnyControlPlaneAsync(cancel)).Ballast;
        if (!Asks(result) || _output.IsJson(result))
            return await host.ShowAsync(typed, cancel);
        var steps = new ConsoleSteps(TimeProvider.System);
        UndoReport plan = null!;
        await steps.RunAsync("Make the plan", PlanAsync, cancel);
        Print(plan);
        if (plan.Steps.All(step => step.Action == UndoAction.Skip))
            return plan.Steps.Any(step => step.Problem is not null) ? 3 : 0;
        if (plan.Id is null)
            steps.Warn("the control plane has a release before 0.10.0, so it cannot check that its plan is still this one");
        Confirm();
        // The moment as a revision: that of `latest` or `15m` has moved.
        string[] same =
        [
            $"{_to.Name}=rev:{plan.Revision}",
            .. plan.Id is null || result.GetValue(_plan) is not null ? [] : new[] { $"{_plan.Name}={plan.Id}" },
        ];
        return await host.ShowAsync(
            [.. typed.Where(word => !word.StartsWith($"{_to.Name}=", StringComparison.Ordinal)), .. same, _yes.Name],
            cancel
        );

        async Task<string> PlanAsync(CancellationToken token)
        {
            plan = await host.PlanAsync<UndoReport>([.. typed, _dryRun.Name], steps, token);
            return "";
        }
    }

    private bool Asks(ParseResult result) => !result.GetValue(_dryRun) && !result.GetValue(_yes);

    private UndoOptions OptionsOf(ParseResult result) =>
        new(result.GetValue(_prune), result.GetValue(_replace), result.GetValue(_finalizers), result.GetValue(_objects.ShowSecrets))
        {
            NewUids = result.GetValue(_newUids),
            Timeout =
                GoDuration.TryParse(result.GetValue(_timeout)!, out var timeout) && timeout > TimeSpan.Zero
                    ? timeout
                    : throw new ClusterException($"--timeout: \"{result.GetValue(_timeout)}\" is not a duration like 2m", 2),
        };
}
