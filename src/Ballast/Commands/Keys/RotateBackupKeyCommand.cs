using System.CommandLine;
using Ballast.Admin.Certificates.Rotation;

namespace Ballast.Commands.Keys;

/// <summary><c>ballast keys rotate backups</c>.</summary>
internal static class RotateBackupKeyCommand
{
    private const string Done = """
        New backups get the new key, which only the control planes have so far.
        Copy a control plane's /etc/kubernetes/backup/key now, over backups.keyFile and every other copy. Keep all its lines.
        The old key still opens earlier backups and changes, with their Secrets and the keys of the CAs.
        If it has leaked, also run certs rotate-ca and keys rotate secrets, and change what the Secrets hold.
        """;

    public static Command Create() =>
        new RotateKeyCommand(RotationKind.Backups, Done).Create("Encrypt new backups and the change log with a new key.");
}
