using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Upgrades;
using Ballast.Apply.Faults;
using Ballast.Apply.Machines;
using Ballast.ComponentBase.Flags;
using Ballast.Drills;
using Ballast.Drills.Reports;
using Ballast.Drills.Scenarios;
using Ballast.Drills.Targets;
using Ballast.Kubelet.Containerd;
using Ballast.Laboratory.Faults;

namespace Ballast.Commands.Drill;

/// <summary><c>ballast drill</c>.</summary>
internal sealed class DrillCommand
{
    private readonly Argument<string[]> _scenarios = new("SCENARIO")
    {
        Description = "What to play; 'ballast drill list' shows the choices.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<bool> _all = new("--all") { Description = "Play every scenario." };
    private readonly Option<string?> _soak = new("--soak")
    {
        Description = "Play random faults that overlap for this long, and report what grows.",
        HelpName = "DURATION",
    };
    private readonly Option<int> _rounds = new("--rounds")
    {
        Description = "How often to play each scenario.",
        HelpName = "N",
        DefaultValueFactory = _ => 1,
    };
    private readonly Option<int?> _seed = new("--seed")
    {
        Description = "Chooses the victims and the requests. Default: a random one.",
        HelpName = "S",
    };
    private readonly Option<string?> _report = new("--report")
    {
        Description = "Write report.json and report.html into this folder.",
        HelpName = "DIR",
    };
    private readonly Option<string?> _hold = new("--hold")
    {
        Description = "Let each fault last at least this long, for example until alerts fire.",
        HelpName = "DURATION",
    };
    private readonly Option<string?> _schedule = new("--schedule")
    {
        Description = "Keep running, and drill at these times: cron's five fields, in UTC.",
        HelpName = "CRON",
    };
    private readonly Option<string?> _image = new("--image")
    {
        Description = "An image with busybox for the application. With 'up' or -f, one is made.",
        HelpName = "IMAGE",
    };
    private readonly Option<bool> _consent = new("--i-know-what-it-breaks")
    {
        Description = "Allow the drill on this machine. With -f: do not ask.",
    };
    private readonly ConsoleSteps _steps = new(TimeProvider.System);
    private readonly HostSetSelection _selection;
    private readonly Output _output;

    private DrillCommand(Command command)
    {
        command.Arguments.Add(_scenarios);
        foreach (var option in new Option[] { _all, _soak, _rounds, _seed, _report, _hold, _schedule, _image, _consent })
            command.Options.Add(option);
        _selection = new(command);
        _output = new(command);
    }

    public static Command Create()
    {
        var command = new Command("drill", "Break the cluster under load, and judge how it copes. Exit code 3 if a scenario fails.")
        {
            DrillReportCommands.List(),
            DrillReportCommands.Compare(),
            InjectCommand.Create(),
        }.WithExamples(
            "ballast drill etcd-leader-killed",
            "ballast drill --all --report drill-report",
            "ballast drill --soak 1h --report soak-report",
            "ballast drill -f cluster.yaml --all",
            "ballast drill control-plane-lost --schedule \"0 10 * * TUE\""
        );
        var drill = new DrillCommand(command);
        command.OnRun(drill.HereAsync);
        return command.WithFile(drill.OnMachinesAsync);
    }

    private Task<int> HereAsync(ParseResult result, CancellationToken interrupt)
    {
        var plan = PlanOf(result, _selection.Flags(result));
        var hostSet = _selection.Of(result);
        var isMachine = _selection.Machine(result) is not null;
        if (isMachine && !result.GetValue(_consent))
            throw new ClusterException("a drill kills and freezes the components of this machine, floods the API, and blocks writes", 2)
            {
                Hint = $"read ballast drill list, then add {_consent.Name}",
            };

        if (plan.Image is not null && !isMachine && !hostSet.Hosts.Any(h => KubeletDaemon.RunsContainers(h.Host.Paths)))
            throw new ClusterException("--image cannot be used, because this cluster's pods are hollow: leave it out", 2);
        return RunAsync(result, plan, UpgradeAndDrillAsync, interrupt);

        async Task<int> UpgradeAndDrillAsync(DrillPlan day, CancellationToken cancel)
        {
            if (!isMachine && !await new QuickBuildUpgrade(hostSet, Environment.ProcessPath!, _steps, TimeProvider.System).TryAsync(cancel))
                _steps.Warn(
                    $"this cluster is not precompiled, and may miss the limits: run ballast upgrade apply{_selection.Flags(result)} first"
                );
            return await DrillAsync(result, TargetOf(result), day, cancel);
        }
    }

    private Task<int> OnMachinesAsync(ClusterMachines machines, ParseResult result, CancellationToken interrupt)
    {
        var plan = PlanOf(result, machines.Flags);
        var question = $"This stops, freezes, cuts off and reboots {ClusterMachines.Names(machines.Hosts)}, and blocks writes. Continue?";
        if (!result.GetValue(_consent) && !Console.IsInputRedirected && !Prompt.Confirm(question))
            throw new ClusterException("the drill was not confirmed: nothing was touched", 2);
        return RunAsync(result, plan, ConnectAndDrillAsync, interrupt);

        async Task<int> ConnectAndDrillAsync(DrillPlan day, CancellationToken cancel)
        {
            await using var target = await SshTarget.OpenAsync(machines, _steps, TimeProvider.System, cancel);
            return await DrillAsync(result, target, day, cancel);
        }
    }

    /// <summary>Drills once, or on the schedule.</summary>
    private async Task<int> RunAsync(
        ParseResult result,
        DrillPlan plan,
        Func<DrillPlan, CancellationToken, Task<int>> drill,
        CancellationToken interrupt
    )
    {
        var schedule = result.GetValue(_schedule) is { } cron ? BackupSchedule.Parse(cron) : null;
        using var told = interrupt.Register(() => _steps.Warn("stopping; what is broken is repaired first"));
        try
        {
            if (schedule is null)
                return await drill(plan, interrupt);
            await new GameDays(schedule, _steps, TimeProvider.System).RunAsync(GameDayAsync, interrupt);
            return 0;
        }
        catch (OperationCanceledException) when (interrupt.IsCancellationRequested)
        {
            throw new ClusterException("interrupted; no fault is left in place", 130);
        }

        // Each day gets its own random seed.
        Task GameDayAsync(DateTimeOffset due) =>
            drill(
                plan with
                {
                    Seed = SeedOf(result),
                    Folder = plan.Folder is null ? null : Path.Combine(plan.Folder, $"{due:yyyyMMdd'T'HHmm'Z'}"),
                },
                interrupt
            );
    }

    private async Task<int> DrillAsync(ParseResult result, IDrillTarget target, DrillPlan plan, CancellationToken cancel)
    {
        var table = _output.IsJson(result) ? Console.Error : Console.Out;
        using var progress = new DrillProgress(table, plan.Folder);
        try
        {
            var report = await ApiFailures.TranslateAsync(() =>
                new DrillRun(target, plan, progress, _steps, TimeProvider.System).RunAsync(cancel)
            );
            Conclude(report);
            return report.Count(Verdict.Failed) > 0 ? 3
                : report.Count(Verdict.Passed) > 0 ? 0
                : 1;
        }
        catch (Exception cut)
            when (cut is OperationCanceledException or ClusterException && progress.Last is { Soak: not null, Scenarios.Count: > 0 })
        {
            // Hours of a soak are worth telling, however it ends.
            Conclude(progress.Last);
            throw;
        }

        void Conclude(DrillReport report)
        {
            progress.Conclude(report);
            if (_output.IsJson(result))
                Console.WriteLine(report.ToJson());
        }
    }

    private DrillPlan PlanOf(ParseResult result, string selection)
    {
        var named = (result.GetValue(_scenarios) ?? []).Select(Scenario.Named).ToList();
        var soak = SoakOf(result);
        if (soak is null && result.GetValue(_all) == named.Count > 0)
            throw new ClusterException("name the scenarios to play, or give --all instead", 2) { Hint = "ballast drill list" };
        if (result.GetValue(_rounds) is < 1 or > 1000)
            throw new ClusterException($"--rounds {result.GetValue(_rounds)} is not a number from 1 to 1000", 2);
        if (!GoDuration.TryParse(result.GetValue(_hold) ?? "0", out var hold) || hold < TimeSpan.Zero || hold > TimeSpan.FromMinutes(30))
            throw new ClusterException($"--hold {result.GetValue(_hold)} is not a duration of up to 30m, like 90s", 2);

        var flags = Again(_hold) + Again(_image) + (result.GetValue(_consent) ? $" {_consent.Name}" : "") + selection;
        var scenarios = result.GetValue(_all) ? Scenario.All : named;
        return new(scenarios, result.GetValue(_rounds), SeedOf(result), hold, result.GetValue(_image), flags)
        {
            Soak = soak,
            Folder = result.GetValue(_report),
        };

        string Again(Option<string?> option) => result.GetValue(option) is { } value ? $" {option.Name} {value}" : "";
    }

    private TimeSpan? SoakOf(ParseResult result)
    {
        if (result.GetValue(_soak) is not { } text)
            return null;
        if (!GoDuration.TryParse(text, out var length) || length <= TimeSpan.Zero || length > TimeSpan.FromDays(30))
            throw new ClusterException($"--soak {text} is not a duration of up to 720h, like 1h", 2);
        if (new Option[] { _all, _rounds, _hold }.FirstOrDefault(option => result.GetResult(option) is { Implicit: false }) is { } other)
            throw new ClusterException($"--soak chooses its own faults, and how long they last: leave out {other.Name}", 2);
        return result.GetValue(_scenarios) is [var scenario, ..]
            ? throw new ClusterException($"--soak chooses its own faults: leave out {scenario}", 2)
            : length;
    }

    private int SeedOf(ParseResult result) => result.GetValue(_seed) ?? Random.Shared.Next(100_000);

    private LocalTarget TargetOf(ParseResult result) =>
        _selection.Machine(result) is null
            ? new LabTarget(
                _selection.Cluster(result),
                Environment.ProcessPath!,
                new(BusyboxImage.LoadAsync, _steps),
                new DatabaseImage(RootFileSystemImage.LoadAsync),
                _steps,
                TimeProvider.System
            )
            : new LocalTarget(_selection.Of(result), TimeProvider.System);
}
