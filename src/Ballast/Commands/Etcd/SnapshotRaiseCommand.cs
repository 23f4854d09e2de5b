using System.CommandLine;
using System.Globalization;
using Ballast.Backups.Restore;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd snapshot raise FILE RAISED</c>.</summary>
internal static class SnapshotRaiseCommand
{
    public static Command Create()
    {
        var command = new Command(
            "raise",
            "Create the snapshot to restore on an external etcd's hosts: the same data, beyond every revision that clients " + "have seen."
        ).WithExamples(
            "ballast etcd snapshot raise backup.db raised.db      # on a control plane; then, on each etcd host: etcdutl snapshot "
                + "restore raised.db …"
        );
        var file = new Argument<string>("FILE") { Description = "The snapshot." };
        var raised = new Argument<string>("RAISED") { Description = "The file to write." };
        command.Arguments.Add(file);
        command.Arguments.Add(raised);
        var scope = new HostSetSelection(command);
        var skipHashCheck = SkipHashCheckOption.AddTo(command);
        var key = new BackupKeyOption(command);
        command.OnRun(
            (result, cancel) =>
                EtcdCommand.TranslateAsync(
                    async () =>
                    {
                        var revision = await new SnapshotRaise(scope.Of(result), new ConsoleSteps(TimeProvider.System), TimeProvider.System)
                        {
                            SkipHashCheck = result.GetValue(skipHashCheck),
                            KeyFile = key.Of(result, scope.Of(result).First),
                        }.RunAsync(result.GetValue(file)!, result.GetValue(raised)!, cancel);
                        Console.WriteLine(
                            string.Create(
                                CultureInfo.InvariantCulture,
                                $"{result.GetValue(raised)} begins with revision {revision}. Once no API server and no etcd member "
                                    + $"runs, on each etcd host: etcdutl snapshot restore (etcdctl in 3.4), into a new data folder."
                            )
                        );
                    },
                    scope.Flags(result)
                )
        );
        return command;
    }
}
