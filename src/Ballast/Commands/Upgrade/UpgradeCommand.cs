using System.CommandLine;

namespace Ballast.Commands.Upgrade;

/// <summary><c>ballast upgrade …</c>.</summary>
internal static class UpgradeCommand
{
    public static Command Create() =>
        new("upgrade", "Upgrade a cluster to this build or another version of Kubernetes, or change flags, one host at a time.")
        {
            PlanCommand.Create(),
            RehearseCommand.Create(),
            ApplyCommand.Create(),
            UpgradeNodeCommand.Create(),
        };
}
