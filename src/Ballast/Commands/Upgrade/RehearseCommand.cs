using System.CommandLine;
using Ballast.Admin.Configuration;
using Ballast.Admin.Upgrades;
using Ballast.Laboratory.Rehearsals;

namespace Ballast.Commands.Upgrade;

/// <summary><c>ballast upgrade rehearse</c>.</summary>
internal static class RehearseCommand
{
    private const string Isolated = "--isolated-in";

    public static Command Create()
    {
        var command = new Command(
            "rehearse",
            "Restore a backup into a cluster without a network, upgrade that, take it back, and report. Exit code 3 if something would break."
        ).WithExamples(
            "ballast upgrade rehearse -f cluster.yaml",
            "ballast upgrade rehearse --backup backup.db",
            "ballast upgrade rehearse --backup snapshot-20261125T060000Z --target /var/backups/etcd --key backup.key -o json",
            "ballast upgrade rehearse --backup backup.db --kubernetes-version 1.36 --extra-arg kube-apiserver:v=2"
        );
        var backup = new RehearsalOptions(command);
        var configuration = new ConfigurationOptions(command, byDefault: "the newest");
        var output = new Output(command);
        var isolated = new Option<string?>(Isolated) { Hidden = true };
        command.Options.Add(isolated);
        command.OnRun(
            (result, cancel) =>
                result.GetValue(isolated) is { } folder
                    ? RunIsolatedAsync(folder, cancel)
                    : RunAsync(backup.Source(result, null), configuration.Of(result), output.IsJson(result), cancel)
        );
        return command.WithFile(
            (machines, result, cancel) =>
                RunAsync(
                    backup.Source(result, machines),
                    WithFlagsOf(machines.File.Cluster, configuration.Of(result)),
                    output.IsJson(result),
                    cancel
                )
        );
    }

    /// <summary>What <c>apply</c> would change. The file's other settings are the cluster's own, or no upgrade takes them.</summary>
    private static ConfigurationChange WithFlagsOf(ClusterConfiguration file, ConfigurationChange change) =>
        change with
        {
            File = change.File
                ?? ClusterConfiguration.Components.Aggregate(
                    new ClusterConfiguration { KubernetesVersion = file.KubernetesVersion },
                    (flags, component) => flags.With(component, file.ArgumentsOf(component))
                ),
        };

    private static async Task<int> RunAsync(IRehearsalSource source, ConfigurationChange change, bool isJson, CancellationToken cancel)
    {
        var steps = new ConsoleSteps(TimeProvider.System);
        var report = await new UpgradeRehearsal([Environment.ProcessPath!, "upgrade", "rehearse", Isolated], steps).RunAsync(
            source,
            change,
            cancel
        );
        if (isJson)
            Output.WriteJson(report);
        else
            RehearsalTable.Write(report);
        return report.Breaks ? 3 : 0;
    }

    private static async Task<int> RunIsolatedAsync(string folder, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var time = TimeProvider.System;
        var rehearsal = new IsolatedRehearsal(new(folder), Environment.ProcessPath!, new ConsoleSteps(time), time).RunAsync(stop.Token);
        // The input ends when the command is interrupted, or dies.
        if (await Task.WhenAny(rehearsal, Task.Run(Console.In.ReadToEnd, CancellationToken.None)) != rehearsal)
            await stop.CancelAsync();
        await rehearsal.ConfigureAwait(stop.IsCancellationRequested ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        return 0;
    }
}
