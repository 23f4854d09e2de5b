using System.CommandLine;
using System.Net;
using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Apply.Operations;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Logging;
using Ballast.ComponentBase.Serving;
using Ballast.Monitoring.Dashboard;

namespace Ballast.Commands;

/// <summary><c>ballast dashboard</c>.</summary>
internal static class DashboardCommand
{
    private const int MinPasswordLength = 16;

    public static Command Create()
    {
        var address = Text("--bind-address", "IP", "The address to listen on.");
        address.DefaultValueFactory = _ => "127.0.0.1";
        var port = new Option<int>("--secure-port")
        {
            Description = "The port to listen on.",
            DefaultValueFactory = _ => 8443,
            HelpName = "PORT",
        };
        var passwordFile = Text("--password-file", "FILE", "Holds the password. Without it, a random one is printed at start.");
        var certificate = Text("--tls-cert-file", "FILE", "The serving certificate. Without it, a self-signed one is used.");
        var key = Text("--tls-private-key-file", "FILE", "The key of --tls-cert-file.");
        var command = new Command("dashboard", "Serve a live, read-only page about the cluster for whoever is on call.")
        {
            address,
            port,
            passwordFile,
            certificate,
            key,
        }.WithExamples(
            "ballast dashboard",
            "ballast dashboard -f cluster.yaml",
            "ballast dashboard --bind-address 0.0.0.0 --password-file password --tls-cert-file tls.crt --tls-private-key-file tls.key"
        );
        var scope = new HostSetSelection(command);
        // What dashboard -f runs on each control plane.
        var pages = new Option<bool>("--pages") { Hidden = true };
        command.Options.Add(pages);
        command.OnRun(
            async (result, cancel) =>
            {
                using var logs = KlogLoggerFactory.Create(result.GetValue(pages) ? 0 : 2);
                var context = new ComponentContext(logs, TimeProvider.System);
                await (
                    result.GetValue(pages)
                        ? DashboardServer.PublishAsync(() => scope.Of(result), context, Console.Out, cancel)
                        : Server(result, context).RunAsync(() => scope.Of(result), cancel)
                );
                return 0;
            }
        );
        return command.WithFile(
            async (machines, result, cancel) =>
            {
                using var logs = KlogLoggerFactory.Create(2);
                var server = Server(result, new(logs, TimeProvider.System));
                var source = new MachineDashboard(machines, TimeProvider.System);
                await source.RunAsync(() => server.RelayAsync(() => source.Page, cancel), cancel);
                return 0;
            }
        );

        DashboardServer Server(ParseResult result, ComponentContext context)
        {
            var listen = EndpointOf(result.GetValue(address), result.GetValue(port));
            var file = result.GetValue(passwordFile);
            var password = file is null ? RandomNumberGenerator.GetHexString(24, lowercase: true) : ReadPassword(file);
            var served = SecureServing.CertificateFrom(
                result.GetValue(certificate) ?? "",
                result.GetValue(key) ?? "",
                "ballast-dashboard",
                listen.Address,
                context
            );
            return new(new(listen.Address, listen.Port, served), password, context, Announce);

            void Announce() =>
                Output.WriteLines([
                    $"Dashboard:    https://{listen}/",
                    $"Password:     {(file is null ? password : $"in {file}")}",
                    $"Certificate:  SHA-256 {served().GetCertHashString(HashAlgorithmName.SHA256).ToLowerInvariant()}",
                    "Press Ctrl+C to stop.",
                ]);
        }
    }

    private static Option<string?> Text(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };

    private static IPEndPoint EndpointOf(string? address, int port) =>
        !IPAddress.TryParse(address, out var parsed) ? throw new ClusterException($"--bind-address \"{address}\" is not an IP address", 2)
        : port is < 1 or > IPEndPoint.MaxPort ? throw new ClusterException($"--secure-port {port} is not between 1 and 65535", 2)
        : new(parsed, port);

    private static string ReadPassword(string file) =>
        PrivateFile.Problem(file) is { } open ? throw new ClusterException(open, 2)
        : File.ReadAllText(file).Trim() is { Length: >= MinPasswordLength } password ? password
        : throw new ClusterException($"the password in {file} is shorter than {MinPasswordLength} characters", 2);
}
