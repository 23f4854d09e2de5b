using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Manifests;
using Ballast.Backups;
using Ballast.Backups.Proofs;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd snapshot verify</c>.</summary>
internal static class SnapshotVerifyCommand
{
    public static Command Create()
    {
        var command = new Command(
            "verify",
            "Prove a snapshot by restoring it into a scratch etcd and kube-apiserver, and comparing. Exit code 3 if it fails."
        ).WithExamples(
            "ballast etcd snapshot verify backup.db",
            "ballast etcd snapshot verify snapshot-20261125T060000Z --target /var/backups/etcd"
        );
        var what = new Argument<string>("FILE|NAME")
        {
            Description = "A snapshot file, or the name of a backup as 'list' shows it. A backup's verdict is recorded.",
        };
        command.Arguments.Add(what);
        var keys = new Option<string?>("--encryption-provider-config")
        {
            Description = "The file with the keys of encrypted objects. The default is the cluster's own.",
            HelpName = "FILE",
        };
        command.Options.Add(keys);
        var cluster = new HostSetSelection(command);
        var target = new BackupTargetSelection(command, cluster).WithKey(command);
        var skipHashCheck = SkipHashCheckOption.AddTo(command);
        command.OnRun(
            async (result, cancel) =>
            {
                // Found out later, a mistyped name would be recorded as a failure of the backup.
                if (result.GetValue(keys) is { } named && !File.Exists(named))
                    throw new ClusterException($"--encryption-provider-config: there is no file {named}", 2);
                var scratch = ScratchFolder.Make(Path.GetTempPath());
                try
                {
                    var host = cluster.Find(result)?.First;
                    var proof = new SnapshotProof(
                        Environment.ProcessPath!,
                        scratch,
                        new ConsoleSteps(TimeProvider.System),
                        TimeProvider.System,
                        Random.Shared,
                        host is not null ? ClusterEtcd.PrefixOf(host) : ControlPlaneManifests.DefaultEtcdPrefix
                    )
                    {
                        EncryptionConfig = () => result.GetValue(keys) ?? (host is null ? null : ClusterEtcd.EncryptionConfigOf(host)),
                        KeysMayBeWrong = true,
                        KeyFile = target.KeyFile(result),
                        SkipHashCheck = result.GetValue(skipHashCheck),
                    };
                    return IsName(result.GetValue(what)!)
                        ? await target.WithStoreAsync(result, async store =>
                            Print(await ProveAsync(store, result.GetValue(what)!, proof, scratch, cancel))
                        )
                        : Print(await proof.RunAsync(result.GetValue(what)!, cancel));
                }
                finally
                {
                    Directory.Delete(scratch, recursive: true);
                }
            }
        );
        return command;
    }

    private static bool IsName(string what) => !File.Exists(what) && Backup.NameOf(Backup.ManifestOf(what)) == what;

    private static async Task<Verdict> ProveAsync(
        BackupStore store,
        string name,
        SnapshotProof proof,
        string scratch,
        CancellationToken cancel
    )
    {
        var backup = await store.FindAsync(name, cancel)
            ?? throw new ClusterException($"there is no backup {name} in {store.Description}")
            {
                Hint = "see which there are: ballast etcd snapshot list",
            };
        return await new BackupProving(store, proof, null, scratch, TimeProvider.System).RunAsync(backup.Backup, cancel);
    }

    private static int Print(Verdict verdict)
    {
        Console.WriteLine(verdict.Proven ? $"proven: {verdict.Reason}" : $"failed: {verdict.Reason}");
        if (verdict.Hint is { } hint)
            Console.Error.WriteLine(hint);
        if (verdict.ChangeLog is { } log)
            Console.WriteLine($"the change log before it {(log.Proven ? "is proven" : "has failed")}: {log.Reason}");
        return verdict is { Proven: true, ChangeLog: not { Proven: false } } ? 0 : 3;
    }
}
