using System.CommandLine;
using Ballast.Admin;

namespace Ballast.Commands;

/// <summary><c>ballast kubeconfig</c>.</summary>
internal static class KubeconfigCommand
{
    public static Command Create()
    {
        var command = new Command("kubeconfig", "Print the path of the admin kubeconfig.").WithExamples(
            "export KUBECONFIG=$(ballast kubeconfig)"
        );
        var selection = new HostSetSelection(command);
        command.OnRun(
            (result, _) =>
            {
                var file = (selection.Machine(result) ?? selection.Of(result).First).Kubeconfig("admin.conf");
                if (!File.Exists(file) && selection.Machine(result) is not null)
                    throw new ClusterException($"{file} does not exist: run the command on a control plane");
                Console.WriteLine(file);
                return Task.FromResult(0);
            }
        );
        return command;
    }
}
