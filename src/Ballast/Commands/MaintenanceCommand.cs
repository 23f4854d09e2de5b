using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply;
using Ballast.Apply.Maintenance;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Flags;

namespace Ballast.Commands;

/// <summary><c>ballast reboot</c> and <c>ballast patch</c>.</summary>
internal sealed class MaintenanceCommand
{
    private readonly Argument<string[]> _hosts = new("HOST")
    {
        Description = "Names or addresses. Default: all hosts.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string> _file = new("-f", "--file")
    {
        Description = "The cluster's file.",
        HelpName = "FILE",
        Required = true,
    };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the plan and what will be down, but change nothing." };
    private readonly Option<bool> _yes = new("-y", "--yes") { Description = "Do not ask, even if the API or a pod will be down." };
    private readonly Option<bool> _abort = new("--abort") { Description = "Give up a run that has not finished, and uncordon its nodes." };
    private readonly Option<int> _maxUnavailable = ApplyCommand.Limit("--max-unavailable", 1, "How many workers of one zone go at once.");
    private readonly Option<string> _timeout = Duration("--timeout", "15m", "How long a host may take to be healthy again.");
    private readonly Option<string> _drainTimeout = DrainTimeout();

    private readonly Option<string[]> _packages = new("--package")
    {
        Description = "This build's .tar.gz, for hosts that have another processor and another build.",
        HelpName = "FILE",
    };

    private readonly Output _output;
    private readonly bool _patches;

    private MaintenanceCommand(Command command, bool patches)
    {
        command.Arguments.Add(_hosts);
        foreach (var option in new Option[] { _file, _dryRun, _yes, _maxUnavailable, _timeout, _drainTimeout, _abort, _packages })
            command.Options.Add(option);
        _output = new(command);
        _patches = patches;
    }

    public static Command CreateReboot() =>
        Create(new("reboot", "Drain and reboot the machines of a cluster in turn."), patches: false)
            .WithExamples("ballast reboot -f cluster.yaml", "ballast reboot -f cluster.yaml w1 w2");

    public static Command CreatePatch() =>
        Create(new("patch", "Install the machines' package updates in turn, and reboot those that need it."), patches: true)
            .WithExamples("ballast patch -f cluster.yaml --dry-run", "ballast patch -f cluster.yaml");

    private static Command Create(Command command, bool patches)
    {
        command.OnRun(new MaintenanceCommand(command, patches).RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult result, CancellationToken cancel)
    {
        var maintenance = new MaintenanceOptions(_patches, result.GetValue(_hosts) ?? [])
        {
            Aborts = result.GetValue(_abort),
            Timeout = DurationOf(result, _timeout),
        };
        if (maintenance is { Aborts: true, Hosts.Count: > 0 })
            throw new ClusterException("--abort gives up the whole run: name no hosts", 2);
        var options = new ApplyOptions(AppContext.BaseDirectory, new AddOnComponents())
        {
            DryRun = result.GetValue(_dryRun),
            DrainTimeout = DurationOf(result, _drainTimeout),
            MaxUnavailable = result.GetValue(_maxUnavailable),
            Packages = result.GetValue(_packages) ?? [],
        };
        var path = result.GetValue(_file)!;
        var isJson = _output.IsJson(result);
        var console = new ApplyConsole(isJson ? Console.Error : Console.Out, TimeProvider.System) { ShowsDiffs = options.DryRun };
        var apply = new ClusterApply(ClusterFile.Read(path), options, console, TimeProvider.System);
        var plan = await apply.MaintainAsync(maintenance, () => result.GetValue(_yes) || Prompt.Confirm("Go on?"), cancel);
        if (isJson)
            Output.WriteJson(new Maintained(options.DryRun, plan));
        ApplyCommand.RefuseProblems(plan);
        if (!isJson && !options.DryRun && plan.Steps.Count > 0)
            Console.WriteLine(
                $"\nThe {maintenance.Command} is {(maintenance.Aborts ? "given up" : "finished")}. Try next: ballast status -f {path}"
            );
        return 0;
    }

    internal static Option<string> DrainTimeout() => Duration("--drain-timeout", "5m", "How long the drain of a node may take.");

    private static Option<string> Duration(string name, string usual, string description) =>
        new(name)
        {
            Description = description,
            DefaultValueFactory = _ => usual,
            HelpName = "DURATION",
        };

    internal static TimeSpan DurationOf(ParseResult result, Option<string> option) =>
        GoDuration.TryParse(result.GetValue(option)!, out var duration)
        && duration >= TimeSpan.FromSeconds(1)
        && duration <= TimeSpan.FromHours(24)
            ? duration
            : throw new ClusterException($"{option.Name} {result.GetValue(option)} is not a duration from 1s to 24h: write 90s or 20m", 2);

    internal sealed record Maintained(bool DryRun, Plan Plan);
}
