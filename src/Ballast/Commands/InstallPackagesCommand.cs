using System.CommandLine;
using Ballast.Admin.Prerequisites;

namespace Ballast.Commands;

/// <summary><c>ballast install-packages</c>: what <c>init</c> and <c>up</c> do for themselves, for machine images and scripts.</summary>
internal static class InstallPackagesCommand
{
    public static Command Create()
    {
        var command = new Command(
            "install-packages",
            "Install the programs that are missing, with apt, dnf or zypper, or from archives. Their services are not started."
        ).WithExamples("ballast install-packages", "ballast install-packages --archives /srv/archives etcd-server etcd-client");
        var packages = new Argument<string[]>("PACKAGE")
        {
            Description = "Debian's name for it. Default: all that a control plane needs.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var archives = ArchivesOption();
        command.Arguments.Add(packages);
        command.Options.Add(archives);
        var starts = new Option<bool>("--start-services") { Description = "Let their services start, as the distribution has it." };
        command.Options.Add(starts);
        command.OnRun(
            async (result, cancel) =>
            {
                await new MachinePackages(Console.Error.WriteLine, result.GetValue(archives))
                {
                    StartsServices = result.GetValue(starts),
                }.EnsureAsync(
                    result.GetValue(packages) is [_, ..] named ? named : [.. MachinePackages.ForEtcd, .. MachinePackages.ForContainers],
                    cancel
                );
                return 0;
            }
        );
        return command;
    }

    public static Option<string?> ArchivesOption() =>
        new("--archives")
        {
            Description =
                "A folder to install missing programs from: .deb or .rpm files, or upstream's releases of etcd, containerd, runc, CNI.",
            HelpName = "DIR",
        };
}
