using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Apply;
using Ballast.Apply.Agent;
using Ballast.Apply.Plans;
using Ballast.Commands.Etcd;
using Ballast.ComponentBase.Linux;

namespace Ballast.Commands;

/// <summary><c>ballast apply</c>.</summary>
internal sealed class ApplyCommand
{
    private readonly Option<string> _file = new("-f", "--file")
    {
        Description = "The cluster's file. 'ballast config example' prints one.",
        HelpName = "FILE",
        Required = true,
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Check all hosts and show the plan, with the diff of each chart, but change nothing.",
    };

    private readonly Option<bool> _downgrade = new("--downgrade") { Description = "Take the hosts back from a later release to this one." };
    private readonly PruneOption _prune = new(
        "Remove what has left the file: everything, or some of hosts, releases, data, monitoring, endpoint and bgp, with commas. "
            + "Data is claims, volumes, namespaces and CustomResourceDefinitions."
    );

    private readonly Option<int> _parallel = Limit(
        "--parallel",
        10,
        "How many hosts are prepared at once, and how many workers join at once."
    );

    private readonly Option<int> _maxUnavailable = Limit("--max-unavailable", 1, "How many workers are changed at once, after the first.");

    private readonly Option<string> _drainTimeout = MaintenanceCommand.DrainTimeout();
    private readonly Option<string[]> _packages = new("--package")
    {
        Description = "This build's .tar.gz for hosts with another processor. Can be given several times.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _archives = new("--archives")
    {
        Description = "A folder with what is needed without internet: .deb or .rpm files, upstream's etcd and containerd, and charts.",
        HelpName = "DIR",
    };

    private readonly Option<string?> _restoreFrom = new("--restore-from")
    {
        Description = "Build the cluster from a backup in this folder or bucket.",
        HelpName = "TARGET",
    };

    private readonly Option<string?> _backup = new("--backup")
    {
        Description = "The only backup to use. Without --to, the change log is left out.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _backupKey = new("--backup-key")
    {
        Description = "The key of the backup to restore. Default: backups.keyFile.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _rehearse = new("--rehearse")
    {
        Description = "Restore a copy with scheduling, detaching and fencing paused, even if no node of the original answers.",
    };

    private readonly Option<string?> _kubeconfig = new("--kubeconfig-out")
    {
        Description = "Where to write the administrator's kubeconfig. Default: ~/.kube/ballast/NAME.conf.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _cluster;
    private readonly TimeOption _to;
    private readonly Output _output;

    private ApplyCommand(Command command)
    {
        Option[] options =
        [
            _file,
            _dryRun,
            _prune,
            _downgrade,
            _parallel,
            _maxUnavailable,
            _drainTimeout,
            _packages,
            _archives,
            _restoreFrom,
            _backup,
            _backupKey,
            _rehearse,
            _kubeconfig,
        ];
        foreach (var option in options)
            command.Options.Add(option);
        _cluster = BackupClusterOption.AddTo(command);
        _to = new(command, "--to", "The moment to restore. Default: that of --backup, or else latest.");
        _output = new(command);
    }

    public static Command Create()
    {
        var command = new Command(
            "apply",
            "Make a cluster of machines match a file, over SSH: create, grow, repair, upgrade. Exit code 3 if something is wrong."
        ).WithExamples(
            "ballast apply -f cluster.yaml --dry-run",
            "ballast apply -f cluster.yaml",
            "ballast apply -f cluster.yaml --prune=hosts",
            "ballast apply -f cluster.yaml --restore-from ./backups --backup-key backup.key",
            "ballast apply -f cluster.yaml --restore-from s3://bucket/prod --to '2027-01-05 10:42'"
        );
        command.OnRun(new ApplyCommand(command).RunAsync);
        return command;
    }

    /// <summary>What <c>apply</c> runs on the hosts.</summary>
    public static Command CreateAgent()
    {
        var command = new Command(HostAgent.Command, "Answer one request of apply, from standard input.") { Hidden = true };
        command.OnRun(
            async (_, cancel) =>
            {
                var agent = new HostAgent(
                    new HostPaths("/"),
                    Environment.ProcessPath!,
                    new ConsoleSteps(TimeProvider.System),
                    TimeProvider.System
                )
                {
                    Components = new AddOnComponents(),
                };
                await agent.AnswerAsync(Console.OpenStandardInput(), Console.OpenStandardOutput(), cancel);
                return 0;
            }
        );
        return command;
    }

    private async Task<int> RunAsync(ParseResult result, CancellationToken cancel)
    {
        var path = result.GetValue(_file)!;
        var options = OptionsOf(result);
        var isJson = _output.IsJson(result);
        var file = ClusterFile.Read(path, ClusterFileUse.Machines, InitCommand.Components);
        var console = new ApplyConsole(isJson ? Console.Error : Console.Out, TimeProvider.System) { ShowsDiffs = options.DryRun };
        // Only warnings: a patch may have the hosts run upstream's program.
        foreach (var warning in file.Warnings.Concat(await new ComponentChecks().ProblemsAsync(file)))
            console.Warn("", warning);
        var done = await new ClusterApply(file, options, console, TimeProvider.System).RunAsync(cancel);
        var kubeconfig = done.Cluster is null ? null : Keep(done.Cluster.Kubeconfig, result.GetValue(_kubeconfig), done.Name);
        if (isJson)
            Output.WriteJson(new Applied(done.Name, options.DryRun, done.Plan, kubeconfig, done.Cluster));
        RefuseProblems(done.Plan);
        if (done.Cluster is { } cluster && !isJson)
            ApplyConsole.Summarize(done, cluster, kubeconfig!, file, path);
        return done.Cluster?.Problems.Count > 0 ? 3 : 0;
    }

    /// <exception cref="ClusterException">The plan has problems, which have been shown.</exception>
    internal static void RefuseProblems(Plan plan)
    {
        if (plan.Problems is { Count: > 0 } problems)
            throw new ClusterException(
                $"nothing {(plan.Steps.Count == 0 ? "" : "more ")}was changed, because of "
                    + $"{(problems.Count == 1 ? "this problem" : $"these {problems.Count} problems")}"
            );
    }

    private ApplyOptions OptionsOf(ParseResult result)
    {
        var from = result.GetValue(_restoreFrom);
        var backup = result.GetValue(_backup);
        var key = result.GetValue(_backupKey);
        if (from is null && (backup ?? key) is not null)
            throw new ClusterException($"{(backup is null ? _backupKey : _backup).Name} is only for --restore-from", 2);
        if (from is null && result.GetValue(_rehearse))
            throw new ClusterException($"{_rehearse.Name} is only for --restore-from", 2);
        if (from is null && result.GetValue(_cluster) is not null)
            throw new ClusterException($"{_cluster.Name} is only for --restore-from", 2);
        if (from is null && _to.Of(result) is not null)
            throw new ClusterException("--to is only for --restore-from", 2);
        return new(AppContext.BaseDirectory, new AddOnComponents())
        {
            DryRun = result.GetValue(_dryRun),
            Prune = _prune.Of(result),
            Downgrade = result.GetValue(_downgrade),
            Parallel = result.GetValue(_parallel),
            MaxUnavailable = result.GetValue(_maxUnavailable),
            DrainTimeout = MaintenanceCommand.DurationOf(result, _drainTimeout),
            Packages = result.GetValue(_packages) ?? [],
            Archives = result.GetValue(_archives),
            Restore = from is null
                ? null
                : new(from, new(result.GetValue(_cluster), _to.Of(result), backup), key, result.GetValue(_rehearse)),
        };
    }

    /// <summary>Not beside the cluster's file, which is usually in a repository.</summary>
    private static string Keep(string kubeconfig, string? given, string name)
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        var path = Path.GetFullPath(given ?? Path.Combine(home, ".kube/ballast", $"{Uri.EscapeDataString(name)}.conf"));
        AtomicFile.Write(path, kubeconfig, AtomicFile.Secret);
        return path;
    }

    internal static Option<int> Limit(string name, int usual, string description)
    {
        var option = new Option<int>(name)
        {
            Description = description,
            DefaultValueFactory = _ => usual,
            HelpName = "N",
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var given] && int.TryParse(given.Value, out var number) && number < 1)
                result.AddError($"{name} must be at least 1");
        });
        return option;
    }

    internal sealed record Applied(string Name, bool DryRun, Plan Plan, string? Kubeconfig, ClusterSummary? Cluster);
}
