using System.CommandLine;
using Ballast.Admin;
using Ballast.Apply.Agent;
using Ballast.Apply.Machines;
using Ballast.Apply.Operations;
using Ballast.ComponentBase.Linux;

namespace Ballast.Commands;

/// <summary><c>ballast kubeconfig</c>.</summary>
internal static class KubeconfigCommand
{
    public static Command Create()
    {
        var command = new Command("kubeconfig", "Print the path of the admin kubeconfig, or issue one for a user.").WithExamples(
            "export KUBECONFIG=$(ballast kubeconfig)",
            "export KUBECONFIG=$(ballast kubeconfig -f cluster.yaml)",
            "ballast kubeconfig --user dev --group shop --ttl 8h",
            "ballast kubeconfig -f cluster.yaml --tunnel      # if only SSH reaches the machines"
        );
        var selection = new HostSetSelection(command);
        var tunnel = new Option<bool>("--tunnel")
        {
            Description = "With -f: lead the kubeconfig through SSH, and keep running until Ctrl+C.",
        };
        command.Options.Add(tunnel);
        var user = new UserKubeconfig(command);
        var time = TimeProvider.System;
        command.OnRun(
            (result, cancel) =>
            {
                if (result.GetValue(tunnel))
                    throw new ClusterException("--tunnel needs -f, which names the machines", 2);
                if (user.IsWanted(result))
                {
                    var folder = selection.Machine(result) is null ? selection.Cluster(result).Path : AdminKubeconfig.UsualFolder;
                    var hosts = HostAgents.OfControlPlanes(selection.Of(result), new ConsoleSteps(time), time);
                    return user.IssueAsync(hosts, folder, selection.Flags(result), result, cancel);
                }
                var file = (selection.Machine(result) ?? selection.Of(result).First).Kubeconfig("admin.conf");
                if (!File.Exists(file) && selection.Machine(result) is not null)
                    throw new ClusterException($"{file} does not exist: run the command on a control plane");
                Console.WriteLine(file);
                return Task.FromResult(0);
            }
        );
        return command.WithFile(
            async (machines, result, cancel) =>
            {
                if (!user.IsWanted(result))
                    return await FetchAsync(machines, result.GetValue(tunnel), cancel);
                if (result.GetValue(tunnel))
                    throw new ClusterException("--tunnel cannot be combined with --user", 2);
                var hosts = await machines.ControlPlaneAgentsAsync(cancel);
                return await user.IssueAsync(hosts, AdminKubeconfig.UsualFolder, machines.Flags, result, cancel);
            }
        );
    }

    private static async Task<int> FetchAsync(ClusterMachines machines, bool tunnel, CancellationToken cancel)
    {
        await using var kubeconfig = await AdminKubeconfig.OpenAsync(machines, TimeProvider.System, cancel, alwaysTunnel: tunnel);
        if (tunnel)
        {
            Console.WriteLine(kubeconfig.Path);
            await Console.Error.WriteLineAsync(
                $"It leads to {kubeconfig.Endpoint.Authority} through SSH. Press Ctrl+C to stop.",
                CancellationToken.None
            );
            await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 0;
        }
        var path = AdminKubeconfig.UsualPath(machines);
        AtomicFile.Write(path, kubeconfig.Original, AtomicFile.Secret);
        Console.WriteLine(path);
        if (kubeconfig.IsTunneled)
            await Console.Error.WriteLineAsync(
                $"! {kubeconfig.Endpoint.Authority} does not answer here. If only SSH gets there: "
                    + $"ballast kubeconfig{machines.Flags} --tunnel",
                CancellationToken.None
            );
        return 0;
    }
}
