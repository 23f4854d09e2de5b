using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;

namespace Ballast.Commands;

/// <summary><c>ballast join</c>.</summary>
internal static class JoinCommand
{
    public static Command Create()
    {
        var command = new Command(
            "join",
            "Join this machine to a cluster, as a worker, a further control plane or a witness."
        ).WithExamples(
            "ballast join api.example.com:6443 --token abcdef.0123456789abcdef --discovery-token-ca-cert-hash sha256:…",
            "ballast join api.example.com:6443 --token … --discovery-token-ca-cert-hash sha256:… --control-plane --certificate-key …",
            "ballast join api.example.com:6443 --token … --discovery-token-ca-cert-hash sha256:… --witness --certificate-key …",
            "ballast join --config join.yaml"
        );
        var host = new HostSelection(command);
        var endpoint = new Argument<string?>("ENDPOINT") { Description = "The API's name: NAME:6443.", Arity = ArgumentArity.ZeroOrOne };
        command.Arguments.Add(endpoint);
        var config = new Option<FileInfo?>("--config")
        {
            Description = "A kubeadm file with a JoinConfiguration, v1beta3 or v1beta4.",
            HelpName = "FILE",
        };
        var token = new Option<string?>("--token") { Description = "The bootstrap token to join with.", HelpName = "TOKEN" };
        var pins = new Option<string[]>("--discovery-token-ca-cert-hash")
        {
            Description = "The hash of the cluster's CA, like sha256:…",
            HelpName = "HASH",
            DefaultValueFactory = _ => [],
        };
        var unsafely = new Option<bool>("--discovery-token-unsafe-skip-ca-verification")
        {
            Description = "Trust any CA that is signed with the token, without checking its hash.",
        };
        var controlPlane = new Option<bool>("--control-plane") { Description = "Become a control plane, with an etcd member." };
        var witness = new Option<bool>("--witness")
        {
            Description = "Run only an etcd member, as the third vote beside two control planes.",
        };
        var key = new Option<string?>("--certificate-key")
        {
            Description = "The key to decrypt the shared certificates with, as a control plane printed it.",
            HelpName = "KEY",
        };
        var dryRun = InitCommand.DryRunOption();
        var wait = InitCommand.WaitOption();
        foreach (var option in new Option[] { config, token, pins, unsafely, controlPlane, witness, key, dryRun, wait })
            command.Options.Add(option);
        command.OnRun(
            async (result, cancel) =>
            {
                var file = result.GetValue(config) is { } given ? JoinConfiguration.Read(given.FullName) : new JoinConfiguration();
                var settings = host.Settings(result, file.Host);
                var self = host.Host(result, settings);
                var join = file with
                {
                    Host = settings,
                    Endpoint = result.GetValue(endpoint) is { } name ? ClusterConfiguration.WithPort(name) : file.Endpoint,
                    Token = result.GetValue(token) ?? file.Token,
                    CaCertHashes = [.. file.CaCertHashes, .. result.GetValue(pins)!],
                    UnsafeSkipCAVerification = file.UnsafeSkipCAVerification || result.GetValue(unsafely),
                    ControlPlane = file.ControlPlane || result.GetValue(controlPlane),
                    Witness = result.GetValue(witness),
                    CertificateKey = result.GetValue(key) ?? file.CertificateKey,
                };
                if (join.Witness && result.GetValue(controlPlane))
                    throw new ClusterException("a host is either a --control-plane or a --witness: leave out one of the two", 2);
                if (join.Endpoint.Length == 0 || join.Token.Length == 0)
                {
                    throw new ClusterException($"{(join.Endpoint.Length == 0 ? "ENDPOINT" : "--token")} is missing", 2)
                    {
                        Hint = "run the command that a control plane prints: ballast token create --print-join-command",
                    };
                }
                var isDryRun = result.GetValue(dryRun) || file.DryRun;
                await new HostJoin(
                    self,
                    QuickBuild.ProgramFor(self.Paths),
                    new ConsoleSteps(TimeProvider.System),
                    TimeProvider.System
                ).RunAsync(join, isDryRun, InitCommand.Timeout(result, wait), cancel);
                if (!isDryRun)
                {
                    Console.WriteLine(
                        join.Witness ? $"{self.Name} is now a witness. See it on a control plane: ballast status"
                        : join.ControlPlane
                            ? $"{self.Name} is now a control plane of the cluster.\n\nTry next:\n  "
                                + string.Join("\n  ", InitCommand.NextCommands(self))
                        : $"{self.Name} has joined. See it on a control plane: ballast status"
                    );
                }
                return 0;
            }
        );
        return command;
    }
}
