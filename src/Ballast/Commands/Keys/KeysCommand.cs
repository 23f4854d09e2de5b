using System.CommandLine;

namespace Ballast.Commands.Keys;

/// <summary><c>ballast keys …</c>.</summary>
internal static class KeysCommand
{
    public static Command Create() =>
        new("keys", "Replace the cluster's keys.")
        {
            new Command("rotate", "Replace a key of a running cluster.")
            {
                RotateKeyCommand.Secrets(),
                RotateKeyCommand.ServiceAccounts(),
                RotateBackupKeyCommand.Create(),
            },
        };
}
