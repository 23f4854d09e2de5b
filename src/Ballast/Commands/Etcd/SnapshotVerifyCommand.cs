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
            Description = "The file with the keys of encrypted objects. Default: a backup's own, or else the cluster's.",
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
                cluster.ProvideEtcdPrograms(result);
                var scratch = ScratchFolder.Make(Path.GetTempPath());
                try
                {
                    var name = result.GetValue(what)!;
                    var keyFile = target.KeyFile(result);
                    var host = cluster.Find(result)?.First;
                    var hasOwnKeys = IsName(name) && keyFile is not null;
                    var proof = new SnapshotProof(
                        Environment.ProcessPath!,
                        scratch,
                        new ConsoleSteps(TimeProvider.System),
                        TimeProvider.System,
                        Random.Shared
                    )
                    {
                        Prefix = host is null ? ControlPlaneManifests.DefaultEtcdPrefix : ClusterEtcd.PrefixOf(host),
                        EncryptionConfig = result.GetValue(keys)
                            ?? (hasOwnKeys || host is null ? null : ClusterEtcd.EncryptionConfigOf(host)),
                        KeysMayBeWrong = true,
                        KeyFile = keyFile,
                        SkipHashCheck = result.GetValue(skipHashCheck),
                    };
                    if (!IsName(name))
                        return Print(await proof.RunAsync(name, cancel));
                    return await target.WithStoreAsync(result, async store =>
                    {
                        var stored = await store.RequireAsync(name, cancel);
                        var proving = new BackupProving(store, proof, scratch, TimeProvider.System)
                        {
                            NotRecorded = sentence => Console.Error.WriteLine($"! {sentence}"),
                        };
                        return Print(await proving.RunAsync(stored, cancel));
                    });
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
