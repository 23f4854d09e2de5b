using System.CommandLine;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd replace HOST</c>.</summary>
internal static class ReplaceCommand
{
    public static Command Create()
    {
        var command = new Command("replace", "Replace a host's dead member with a new one. The old data is kept aside.").WithExamples(
            "ballast etcd replace control-plane-3",
            "ballast etcd replace      # on the machine itself"
        );
        var scope = new HostSetSelection(command);
        var host = new Argument<string?>("HOST")
        {
            Description = "The host whose member is dead. On a real machine, leave it out.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        command.Arguments.Add(host);
        command.OnRun(
            (result, cancel) =>
                EtcdCommand.TranslateAsync(
                    async () =>
                    {
                        await scope
                            .Of(result)
                            .EtcdHosts.ReplaceMemberAsync(result.GetValue(host), new ConsoleSteps(TimeProvider.System), cancel);
                        Console.WriteLine(
                            $"{result.GetValue(host) ?? "This host"} has a new etcd member. Check with: ballast etcd member "
                                + $"list{scope.Flags(result)}"
                        );
                    },
                    scope.Flags(result)
                )
        );
        return command;
    }
}
