using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Certificates;
using Ballast.Apply.Operations;

namespace Ballast.Commands.Certs;

/// <summary><c>ballast certs renew</c>.</summary>
internal static class RenewCommand
{
    private const string AllNames = "all";

    public static Command Create()
    {
        var command = new Command(
            "renew",
            "Renew certificates with the cluster's CAs. Components pick them up without a restart."
        ).WithExamples(
            "ballast certs renew all",
            "ballast certs renew all -f cluster.yaml",
            "ballast certs renew apiserver --host control-plane-1",
            "ballast certs renew all --due --root-dir /"
        );
        var which = new Argument<string>("NAME")
        {
            Description = "The certificate's name, as 'ballast certs check-expiration' shows it; 'all' for all of them.",
        };
        var due = new Option<bool>("--due")
        {
            Description = "Only renew certificates that expire soon, are not valid yet, do not name their host, or are revoked.",
        };
        command.Arguments.Add(which);
        var hosts = new CertificateHosts(command);
        command.Options.Add(due);
        command.OnRun(
            async (result, cancel) =>
            {
                var wanted = Named(result.GetValue(which)!);
                var renewed = 0;
                var external = new List<string>();
                foreach (var host in hosts.Of(result))
                {
                    cancel.ThrowIfCancellationRequested();
                    var renewal = new CertificateRenewal(host.Paths, host.Authorities, TimeProvider.System);
                    foreach (var name in await renewal.RenewAsync(wanted, result.GetValue(due), cancel))
                    {
                        Console.WriteLine($"{host.Name}: {name} renewed");
                        JsonMessages.TryWrite(CommandMessage.Result, name, MessageCodes.CertificateRenewed);
                        renewed++;
                    }
                    external.AddRange(renewal.External(wanted));
                }
                if (!result.GetValue(due))
                    PrintWhatIsLeft(wanted, renewed, [.. external.Distinct()]);
                return 0;
            }
        );
        return command.WithFile(
            async (machines, result, cancel) =>
            {
                var name = result.GetValue(which)!;
                var isDue = result.GetValue(due);
                var wanted = Named(name);
                var chosen = await hosts.OfAsync(machines, result, cancel);
                var answers = await MachineCertificates.RenewAsync(chosen, name, isDue, TimeProvider.System, cancel);
                var lines = answers.SelectMany(a => a.Value ?? [], (a, renewed) => $"{a.Host.Name}: {renewed} renewed").ToList();
                Output.WriteLines(lines);
                var code = ClusterFileSelection.LeftOut(answers.Select(answer => answer.Problem));
                if (code == 0 && !isDue)
                    PrintWhatIsLeft(wanted, lines.Count, []);
                return code;
            }
        );
    }

    private static void PrintWhatIsLeft(IReadOnlyList<HostCertificate> wanted, int renewed, IReadOnlyList<string> external)
    {
        if (renewed == 0)
            throw new ClusterException(
                $"no host has {(wanted.Count == 1 ? wanted[0].Name : "any certificate")} together with the key of its CA"
            )
            {
                Hint =
                    external.Count == 0
                        ? "ballast certs check-expiration"
                        : $"if the CA is external, have it issue these again, and replace their files: {string.Join(", ", external)}",
            };
        if (external.Count > 0)
            new ConsoleSteps(TimeProvider.System).Warn(
                $"not renewed, because the key of their CA is not here: {string.Join(", ", external)}"
            );
    }

    private static IReadOnlyList<HostCertificate> Named(string name) =>
        name == AllNames ? HostCertificate.All
        : HostCertificate.All.FirstOrDefault(c => c.Name == name) is { } one ? [one]
        : throw new ClusterException(
            $"there is no certificate \"{name}\": choose one of {string.Join(", ", HostCertificate.All.Select(c => c.Name))}, or "
                + $"{AllNames}",
            2
        );
}
