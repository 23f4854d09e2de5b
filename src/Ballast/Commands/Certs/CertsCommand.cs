using System.CommandLine;

namespace Ballast.Commands.Certs;

/// <summary><c>ballast certs …</c>.</summary>
internal static class CertsCommand
{
    public static Command Create() =>
        new("certs", "Manage certificates: when they expire, renewing and revoking them, replacing the CAs.")
        {
            CheckExpirationCommand.Create(),
            ListCommand.Create(),
            RenewCommand.Create(),
            RevokeCommand.Create(),
            RotateCaCommand.Create(),
        };
}
