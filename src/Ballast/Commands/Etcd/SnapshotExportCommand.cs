using System.CommandLine;
using Ballast.Admin;
using Ballast.Apply.Operations;
using Ballast.Backups;
using Ballast.Backups.Recoveries;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd snapshot export</c>.</summary>
internal static class SnapshotExportCommand
{
    public static Command Create()
    {
        var command = new Command(
            "export",
            "Write etcd's plain snapshot of a backup, or of any second that the change log has."
        ).WithExamples(
            "ballast etcd snapshot export etcd.db --to 10:42",
            "ballast etcd snapshot export etcd.db --to 10:42 -f cluster.yaml",
            "ballast etcd snapshot export etcd.db --backup snapshot-20261125T060000Z --target s3://bucket/prod --key backup.key"
        );
        var file = new Argument<string>("FILE") { Description = "The file to write." };
        command.Arguments.Add(file);
        var to = new TimeOption(command, "--to", "The moment. Default: that of --backup, or else latest.");
        var backup = new Option<string?>("--backup")
        {
            Description = "The only backup to use. Without --to, the change log is left out.",
            HelpName = "NAME",
        };
        command.Options.Add(backup);
        var cluster = BackupClusterOption.AddTo(command);
        var target = new BackupTargetSelection(command, new(command)).WithKey(command);
        command.OnRun(
            async (result, cancel) =>
            {
                var path = NewFile(result);
                var request = new RecoveryRequest(result.GetValue(cluster), to.Of(result), result.GetValue(backup));
                return await target.WithStoreAsync(result, async store =>
                    Print(await ExportAsync(store, request, await target.OwnerAsync(result, cancel), path, cancel))
                );
            }
        );
        return command.WithFile(
            async (machines, result, cancel) =>
            {
                target.RefuseWithFile(result);
                string[] named = result.GetValue(backup) is { } name ? [$"--backup={name}"] : [];
                string[] whose = result.GetValue(cluster) is { } uid ? [$"--cluster={uid}"] : [];
                return Print(
                    (
                        await new MachineSnapshots(machines).ExportAsync(NewFile(result), [.. named, .. whose, .. to.Flag(result)], cancel)
                    ).File
                );
            }
        );

        string NewFile(ParseResult result) =>
            Path.GetFullPath(result.GetValue(file)!) is var path && !Path.Exists(path)
                ? path
                : throw new ClusterException($"{path} already exists: snapshots are never overwritten") { Hint = "choose another name" };
    }

    private static async Task<SnapshotFile> ExportAsync(
        BackupStore store,
        RecoveryRequest request,
        BackupOwner owner,
        string path,
        CancellationToken cancel
    )
    {
        var scratch = ScratchFolder.Make(Path.GetTempPath());
        try
        {
            await Console.Error.WriteLineAsync($"Fetching from {store.Description}", CancellationToken.None);
            var recovered = await new Recovery(store, scratch) { WithPki = false, Owner = owner }.RunAsync(request, cancel);
            await Console.Error.WriteLineAsync($"This is {recovered.Point}", CancellationToken.None);
            foreach (var warning in recovered.Warnings)
                new ConsoleSteps(TimeProvider.System).Warn(warning);
            return await recovered.ExportAsync(path, cancel);
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    private static int Print(SnapshotFile exported)
    {
        Console.WriteLine($"{exported.Path}: {exported.Bytes >> 10}Ki, not encrypted. It has every Secret, so delete it after use.");
        return 0;
    }
}
