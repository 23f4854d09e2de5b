using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd init</c>.</summary>
internal static class EtcdInitCommand
{
    public static Command Create()
    {
        var command = new Command("init", "Make this machine a member of an etcd that is apart from the control planes.").WithExamples(
            "ballast etcd init",
            "ballast etcd init --join https://10.0.0.51:2379      # with the first member's etcd/ca.crt and etcd/ca.key"
        );
        var host = new HostSelection(command);
        var config = new Option<FileInfo?>("--config")
        {
            Description = "A kubeadm file with an InitConfiguration, and a ClusterConfiguration with etcd.local.",
            HelpName = "FILE",
        };
        var join = new Option<string[]>("--join")
        {
            Description = "The client URL of a member that runs; may be repeated. Without it, this is the first member.",
            HelpName = "URL",
            DefaultValueFactory = _ => [],
        };
        var dryRun = InitCommand.DryRunOption();
        var wait = InitCommand.WaitOption();
        foreach (var option in new Option[] { config, join, dryRun, wait })
            command.Options.Add(option);
        command.OnRun(
            async (result, cancel) =>
            {
                var file = result.GetValue(config) is { } given ? InitConfiguration.Read(given.FullName, InitCommand.Components) : new();
                var settings = host.Settings(result, file.Host);
                var self = host.Host(result, settings);
                var isDryRun = result.GetValue(dryRun) || file.DryRun;
                await new EtcdHostInit(
                    self,
                    QuickBuild.ProgramFor(self.Paths),
                    new ConsoleSteps(TimeProvider.System),
                    TimeProvider.System
                ).RunAsync(
                    file with
                    {
                        Host = settings,
                    },
                    [.. result.GetValue(join)!.Select(Member)],
                    isDryRun,
                    InitCommand.Timeout(result, wait),
                    cancel
                );
                if (!isDryRun)
                    Console.WriteLine(
                        $"""
                        {self.Name} is an etcd member at https://{new System.Net.IPEndPoint(self.Address, 2379)}.
                        A further member needs these files of {self.Paths.Pki("")}: etcd/ca.crt, etcd/ca.key.
                        A control plane also needs apiserver-etcd-client.crt and .key, and etcd.external in its configuration.
                        If this etcd is only for Events or Leases, name it in the API servers' etcd-servers-overrides instead.
                        """
                    );
                return 0;
            }
        );
        return command;
    }

    public static Uri Member(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps
            ? url
            : throw new ClusterException($"--join {text} is not a client URL like https://10.0.0.51:2379", 2);
}
