using System.CommandLine;
using Ballast.Backups;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd snapshot pki</c>.</summary>
internal static class SnapshotPkiCommand
{
    public static Command Create()
    {
        var command = new Command(
            "pki",
            "Decrypt the PKI of a backup: the CAs, the service-account key and the keys of encrypted Secrets, at kubeadm's paths below "
                + "a folder."
        ).WithExamples("ballast etcd snapshot pki snapshot-20261125T060000Z-0123abcd.pki --key backup.key --to /tmp/pki");
        var file = new Argument<string>("FILE") { Description = "The backup's .pki file." };
        command.Arguments.Add(file);
        var key = new BackupKeyOption(command).Option;
        key.Required = true;
        var to = new Option<string>("--to")
        {
            Description = "The folder to write etc/kubernetes/… to. Nothing is overwritten.",
            HelpName = "DIR",
            Required = true,
        };
        command.Options.Add(to);
        command.OnRun(
            (result, _) =>
            {
                foreach (
                    var written in PkiArchive.Unpack(result.GetValue(file)!, BackupKey.Read(result.GetValue(key)!), result.GetValue(to)!)
                )
                    Console.WriteLine(written);
                return Task.FromResult(0);
            }
        );
        return command;
    }
}
