using System.CommandLine;
using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Flags;

namespace Ballast.Commands;

/// <summary><c>ballast remediation list|pause|resume</c>.</summary>
internal static class RemediationCommand
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromDays(365);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    public static Command Create() =>
        new Command("remediation", "Show what the cluster has done to heal itself, or pause that.")
        {
            List(),
            Pause(),
            Resume(),
        }.WithExamples("ballast remediation list");

    /// <summary>Prints nothing if there is nothing to tell.</summary>
    public static void Print(RemediationStatus status)
    {
        if (status.Actions.Count > 0)
        {
            Output.WriteTable(
                ["REMEDIATION", "TARGET", "TIME", "REASON"],
                status.Actions.Select(a =>
                    new[] { a.Kind, a.Target, a.Time.ToString("u", CultureInfo.InvariantCulture), a.Reason }
                        .Select(cell => UntrustedText.Printable(cell))
                        .ToArray()
                )
            );
            Console.WriteLine();
        }
        if (status.Pause is { } pause)
            Console.WriteLine($"! Self-healing is {UntrustedText.Printable(pause.ToString())}; 'ballast remediation resume' ends that.");
        foreach (var kind in RemediationKind.All.Where(kind => status.RateLimited.Contains(kind.Name)))
            Console.WriteLine($"! {kind.Name} has reached its limit of {kind.Limit} in {kind.Window.TotalMinutes} minutes.");
        foreach (var job in status.Deferred)
            Console.WriteLine($"! {UntrustedText.Printable(job.ToString())}");
    }

    private static Command List()
    {
        var command = new Command("list", "List the latest actions, a pause, and the jobs that are put off.").WithExamples(
            "ballast remediation list",
            "ballast remediation list -f cluster.yaml -o json"
        );
        var output = new Output(command);
        return OnCluster(command, async (api, result, cancel) =>
        {
            var status = RemediationStatus.Of(await RemediationLog.ReadAsync(api, cancel), TimeProvider.System.GetUtcNow());
            if (output.IsJson(result))
                Output.WriteJson(status);
            else if (status is { Actions: [], Pause: null, Deferred: [] })
                Console.WriteLine("Self-healing is not paused, and has done nothing yet.");
            else
                Print(status);
        });
    }

    private static Command Pause()
    {
        var command = new Command(
            "pause",
            "Begin no more remediations or proofs of backups. Remediations under way are finished."
        ).WithExamples("ballast remediation pause --for 2h --reason 'new switches'");
        var duration = new Option<string?>("--for")
        {
            Description = "Resume by itself after this time. Default: never.",
            HelpName = "DURATION",
        };
        var reason = new Option<string?>("--reason") { Description = "A note for whoever is on call.", HelpName = "TEXT" };
        command.Options.Add(duration);
        command.Options.Add(reason);
        return OnCluster(command, async (api, result, cancel) =>
        {
            var pause = new RemediationPause(
                TimeProvider.System.GetUtcNow() + Length(result.GetValue(duration)),
                result.GetValue(reason) ?? ""
            );
            await RemediationLog.ChangeAsync(
                api,
                log =>
                    Quarantine.Is(log.Pause)
                        ? throw new ClusterException($"self-healing is already {log.Pause}")
                        : log with
                        {
                            Pause = pause,
                        },
                cancel
            );
            Console.WriteLine($"Self-healing is {pause}.");
        });
    }

    private static Command Resume() =>
        OnCluster(
            new Command("resume", "End a pause, or the quarantine of a restored copy.").WithExamples("ballast remediation resume"),
            async (api, _, cancel) =>
            {
                await Quarantine.ResumeAsync(api, cancel);
                Console.WriteLine("Self-healing is not paused.");
            }
        );

    private static TimeSpan? Length(string? text) =>
        text is null ? null
        : GoDuration.TryParse(text, out var length) && length > TimeSpan.Zero && length <= LongestPause ? length
        : throw new ClusterException($"--for needs a duration of at most a year, such as 30m or 2h, not \"{text}\"", 2);

    private static Command OnCluster(Command command, Func<ApiClient, ParseResult, CancellationToken, Task> run)
    {
        var scope = new HostSetSelection(command);
        command.OnRun(
            async (result, cancel) =>
            {
                var hosts = scope.Of(result);
                if (hosts is KubeadmHostSet)
                    new ConsoleSteps(TimeProvider.System).Warn("on kubeadm, this concerns only the proofs and the pruning of backups");
                using var api = ClientFactory.Create(hosts.Kubeconfig, "ballast");
                try
                {
                    await run(api, result, cancel).WaitAsync(Timeout, cancel);
                    return 0;
                }
                catch (Exception e) when (e.IsApiFailure)
                {
                    var why = e is TimeoutException ? $"no answer in {Timeout.TotalSeconds} s" : e.GetBaseException().ApiMessage;
                    throw new ClusterException($"the API cannot be asked: {why}") { Hint = $"ballast status{scope.Flags(result)}" };
                }
            }
        );
        return command.WithFileOnAnyControlPlane();
    }
}
