using System.CommandLine;
using System.Globalization;
using Ballast.Apply.Operations;
using Ballast.Backups;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd snapshot …</c>: <c>save</c> and <c>status</c> of single files; the rest has files of its own.</summary>
internal static class SnapshotCommand
{
    public static Command Create() =>
        new("snapshot", "Take, check and restore snapshots of etcd, in the format of etcdctl.")
        {
            Save(),
            Status(),
            RestoreCommand.Create(),
            SnapshotRaiseCommand.Create(),
            SnapshotListCommand.Create(),
            SnapshotVerifyCommand.Create(),
            SnapshotExportCommand.Create(),
            SnapshotPruneCommand.Create(),
            SnapshotPkiCommand.Create(),
            SnapshotScheduleCommand.Create(),
        };

    private static Command Save()
    {
        var command = new Command("save", "Write a snapshot of one member to a file.").WithExamples(
            "ballast etcd snapshot save backup.db",
            "ballast etcd snapshot save backup.db -f cluster.yaml"
        );
        var cluster = new HostSetSelection(command);
        var file = FileArgument(command);
        command.OnRun(
            (result, cancel) =>
                EtcdCommand.WithEtcdAsync(
                    cluster,
                    result,
                    async etcd =>
                    {
                        var (saved, member) = await new SnapshotSave(etcd, TimeProvider.System).RunAsync(result.GetValue(file)!, cancel);
                        Console.WriteLine(
                            $"{saved.Path}: {saved.Bytes >> 10}Ki from {member.Called}, at revision {member.Revision} or later."
                        );
                    },
                    cancel
                )
        );
        return command.WithFile(
            async (machines, result, cancel) =>
            {
                var (saved, from) = await new MachineSnapshots(machines).SaveAsync(result.GetValue(file)!, cancel);
                Console.WriteLine($"{saved.Path}: {saved.Bytes >> 10}Ki, taken by {from}.");
                return 0;
            }
        );
    }

    private static Command Status()
    {
        var command = new Command("status", "Check that a file is a complete, undamaged snapshot.").WithExamples(
            "ballast etcd snapshot status backup.db"
        );
        var skipHashCheck = SkipHashCheckOption.AddTo(command);
        var key = new BackupKeyOption(command);
        var output = new Output(command);
        var file = FileArgument(command);
        command.OnRun(
            async (result, cancel) =>
            {
                var input = new SnapshotInput(result.GetValue(file)!, result.GetValue(skipHashCheck))
                {
                    KeyFile = key.Of(result, new("/")),
                };
                var snapshot = await input.UseAsync(Path.GetTempPath(), plain => Task.FromResult(plain with { Path = input.Name }), cancel);
                output.Write(
                    result,
                    [snapshot],
                    ("FILE", s => s.Path),
                    ("BYTES", s => s.Bytes.ToString(CultureInfo.InvariantCulture)),
                    ("SHA256", s => s.Sha256)
                );
                return 0;
            }
        );
        return command;
    }

    private static Argument<string> FileArgument(Command command)
    {
        var file = new Argument<string>("FILE") { Description = "The snapshot." };
        command.Arguments.Add(file);
        return file;
    }
}
