using System.CommandLine;
using Ballast.Admin.Hosts;
using Ballast.Laboratory.Faults;

namespace Ballast.Commands;

/// <summary><c>ballast component stop|kill|pause|resume NAME@HOST</c>.</summary>
internal static class ComponentCommands
{
    public static Command Create()
    {
        var command = new Command(
            "component",
            "Stop, kill, pause or resume one component. Its kubelet restarts it if it exits."
        ).WithExamples("ballast component kill kube-scheduler@control-plane-1");
        command.Subcommands.Add(Verb("stop", "Stop it gracefully (SIGTERM).", "is asked to stop", ComponentSignal.Stop));
        command.Subcommands.Add(Verb("kill", "Kill it (SIGKILL).", "is killed", ComponentSignal.Kill));
        command.Subcommands.Add(Verb("pause", "Freeze it (SIGSTOP).", "is frozen", ComponentSignal.Pause));
        command.Subcommands.Add(Verb("resume", "Resume it (SIGCONT).", "is resumed", ComponentSignal.Resume));
        return command;
    }

    private static Command Verb(string name, string description, string done, ComponentSignal signal)
    {
        var command = new Command(name, description).WithExamples($"ballast component {name} kube-apiserver@control-plane-2");
        var cluster = new ClusterSelection(command);
        var target = new Argument<string>("NAME@HOST")
        {
            Description = $"One of {string.Join(", ", ClusterHosts.Components)}, with a host.",
        };
        command.Arguments.Add(target);
        command.OnRun(
            (result, _) =>
            {
                new ClusterHosts(cluster.Directory(result), Environment.ProcessPath!, TimeProvider.System).Signal(
                    result.GetValue(target)!,
                    signal
                );
                Console.WriteLine($"{result.GetValue(target)} {done}.");
                return Task.FromResult(0);
            }
        );
        return command;
    }
}
