using System.CommandLine;
using Ballast.Backups.Restore;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd recover --from HOST|SNAPSHOT</c>.</summary>
internal static class RecoverCommand
{
    public static Command Create()
    {
        var command = new Command(
            "recover",
            "Rebuild etcd after its quorum was lost for good, from one host's data or a snapshot. The other hosts then join it again."
        ).WithExamples(
            "ballast etcd recover --from control-plane-1",
            "ballast etcd recover --from backup.db --yes",
            "ballast etcd recover --from cp1 -f cluster.yaml",
            "ballast etcd recover --from cp1      # on the machine cp1 itself"
        );
        var scope = new HostSetSelection(command);
        var from = new Option<string>("--from")
        {
            Description = "The host whose data to use (the most recent of those left), or a snapshot.",
            Required = true,
            HelpName = "HOST|SNAPSHOT",
        };
        var confirmation = new RestoreConfirmation(command);
        command.Options.Add(from);
        var skipHashCheck = SkipHashCheckOption.AddTo(command);
        var key = new BackupKeyOption(command);
        var apiServers = new ApiServersOption(command);
        command.OnRun(
            (result, cancel) =>
                EtcdCommand.TranslateAsync(
                    async () =>
                    {
                        var hostSet = scope.Of(result);
                        var recovery = new QuorumRecovery(
                            apiServers.Tell(hostSet.EtcdHosts, result),
                            new ConsoleSteps(TimeProvider.System),
                            TimeProvider.System
                        )
                        {
                            SkipHashCheck = result.GetValue(skipHashCheck),
                            KeyFile = key.Of(result, scope.Of(result).First),
                        };
                        var done = await recovery.RunAsync(result.GetValue(from)!, plan => confirmation.Given(result, plan), cancel);
                        Console.WriteLine(
                            done
                                ? $"etcd has its quorum again. Check with: ballast etcd member list{scope.Flags(result)}"
                                : "Nothing was touched."
                        );
                        if (done)
                            Output.WriteLines(hostSet.Elsewhere(RestoreCommand.Others));
                    },
                    scope.Flags(result)
                )
        );
        return command.WithFile(
            async (machines, result, cancel) =>
            {
                Console.WriteLine(
                    await confirmation
                        .For(machines, result, result.GetValue(skipHashCheck), key.Named(result))
                        .RecoverAsync(result.GetValue(from)!, cancel)
                        ? $"etcd has its quorum again. Check with: ballast etcd member list{machines.Flags}"
                        : $"Nothing was touched. See which members etcd has: ballast etcd health{machines.Flags}"
                );
                return 0;
            }
        );
    }
}
