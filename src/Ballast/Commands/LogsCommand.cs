using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Apply.Machines;
using Ballast.Apply.Operations;
using Ballast.ComponentBase.Processes;
using Ballast.Laboratory.Faults;

namespace Ballast.Commands;

/// <summary><c>ballast logs</c>.</summary>
internal static class LogsCommand
{
    public static Command Create()
    {
        var command = new Command("logs", "Print a component's log.").WithExamples(
            "ballast logs kube-apiserver@control-plane-1",
            "ballast logs --tail 20 kubelet@worker-1",
            "ballast logs -f cluster.yaml --tail 20 etcd      # of every host that has one"
        );
        var scope = new HostSetSelection(command);
        var target = new Argument<string>("COMPONENT@HOST")
        {
            Description =
                $"One of {string.Join(", ", ClusterHosts.Components)}, with a host. Without one: this machine, or with -f all machines.",
        };
        var tail = new Option<int>("--tail")
        {
            Description = "How many lines from the end; -1 for all.",
            DefaultValueFactory = _ => -1,
            HelpName = "N",
        };
        command.Arguments.Add(target);
        command.Options.Add(tail);
        command.OnRun(
            (result, cancel) =>
                scope.Machine(result) is { } machine
                    ? OfMachineAsync(machine, result.GetValue(target)!, result.GetValue(tail), cancel)
                    : PrintAsync(
                        new ClusterHosts(scope.Cluster(result), Environment.ProcessPath!, TimeProvider.System).LogFile(
                            result.GetValue(target)!
                        ),
                        result.GetValue(tail),
                        cancel
                    )
        );
        return command.WithFile(
            (machines, result, cancel) => OfMachinesAsync(machines, result.GetValue(target)!, result.GetValue(tail), cancel)
        );
    }

    private static async Task<int> OfMachinesAsync(ClusterMachines machines, string target, int tail, CancellationToken cancel)
    {
        var (component, name) = Split(target);
        string[] arguments = ["logs", component, $"--tail={tail}"];
        if (name is not null)
        {
            await (await machines.NamedAsync(name, cancel)).Ballast.StreamAsync(arguments, Stream.Null, Console.WriteLine, cancel);
            return 0;
        }
        var answers = await MachineLogs.PrintAsync(machines.Hosts, arguments, Console.WriteLine, cancel);
        return answers.All(answer => answer is { Value: false, Failure: null })
            ? throw new ClusterException($"{component} {ComponentLog.Nothing}, on any host")
            : ClusterFileSelection.LeftOut(answers.Select(answer => answer.Problem));
    }

    private static async Task<int> OfMachineAsync(HostPaths paths, string target, int tail, CancellationToken cancel)
    {
        var (component, name) = Split(target);
        if (name is not null && name != HostIdentity.Name(paths))
            throw new ClusterException($"{name} cannot be reached from here", 2) { Hint = $"ballast logs -f cluster.yaml {target}" };
        var unit = component == BackupSettings.Component && new BackupUnit(paths).IsInstalled ? BackupUnit.Name : null;
        return ComponentLog.Journal(paths, component, tail, unit) is { } journal
            ? (await journal.RunAsync(cancel)).ExitCode
            : await PrintAsync(
                ComponentLog.OnMachine(paths, component)
                    ?? throw new ClusterException($"{component} {ComponentLog.Nothing}") { Code = MessageCodes.NoLog },
                tail,
                cancel
            );
    }

    private static (string Component, string? Host) Split(string target)
    {
        var parts = target.Split('@', 2);
        return ClusterHosts.Components.Contains(parts[0])
            ? (parts[0], parts.ElementAtOrDefault(1))
            : throw new ClusterException(
                $"there is no component \"{parts[0]}\": choose one of {string.Join(", ", ClusterHosts.Components)}",
                2
            );
    }

    private static async Task<int> PrintAsync(string file, int tail, CancellationToken cancel)
    {
        var last = new Queue<string>();
        await foreach (var line in File.ReadLinesAsync(file, cancel))
        {
            if (tail < 0)
            {
                await Console.Out.WriteLineAsync(line, cancel);
                continue;
            }
            last.Enqueue(line);
            if (last.Count > tail)
                last.Dequeue();
        }
        foreach (var line in last)
            await Console.Out.WriteLineAsync(line, cancel);
        return 0;
    }
}
