using System.CommandLine;
using System.Globalization;
using Ballast.Admin.Certificates;
using Ballast.Apply.Operations;

namespace Ballast.Commands.Certs;

/// <summary><c>ballast certs check-expiration</c>.</summary>
internal static class CheckExpirationCommand
{
    public static Command Create()
    {
        var command = new Command("check-expiration", "Show when each certificate and CA expires.").WithExamples(
            "ballast certs check-expiration",
            "ballast certs check-expiration --host control-plane-1 -o json",
            "ballast certs check-expiration -f cluster.yaml",
            "ballast certs check-expiration --root-dir /"
        );
        var hosts = new CertificateHosts(command);
        var output = new Output(command);
        command.OnRun(
            (result, _) =>
            {
                var found = hosts
                    .Of(result)
                    .SelectMany(h => CertificateExpiration.Of(h.Name, h.Paths, h.Authorities, TimeProvider.System))
                    .ToList();
                Write(result, found);
                return Task.FromResult(ExitCode(found));
            }
        );
        return command.WithFile(
            async (machines, result, cancel) =>
            {
                var answers = await MachineCertificates.ListAsync(
                    await hosts.OfAsync(machines, result, cancel),
                    TimeProvider.System,
                    cancel
                );
                var found = answers.SelectMany(answer => answer.Value ?? []).ToList();
                Write(result, found);
                return Math.Max(ExitCode(found), ClusterFileSelection.LeftOut(answers.Select(answer => answer.Problem)));
            }
        );

        void Write(ParseResult result, IReadOnlyList<CertificateExpiration> found) =>
            output.Write(
                result,
                found,
                ("HOST", c => c.Host),
                ("CERTIFICATE", c => c.Name),
                ("EXPIRES", c => c.ExpirationDate.ToString("MMM dd, yyyy HH:mm 'UTC'", CultureInfo.InvariantCulture)),
                ("RESIDUAL TIME", c => c.NotValidBefore is null ? Residual(c.ResidualTime) : "<not yet valid>"),
                ("CERTIFICATE AUTHORITY", c => c.CaName),
                ("EXTERNALLY MANAGED", c => c.ExternallyManaged ? "yes" : "no")
            );
    }

    /// <summary>As with kubeadm, an expired certificate is no error. But the date of one that is not valid yet looks fine.</summary>
    private static int ExitCode(IReadOnlyList<CertificateExpiration> found)
    {
        if (found.FirstOrDefault(certificate => certificate.NotValidBefore is not null) is not { } early)
            return 0;
        new ConsoleSteps(TimeProvider.System).Warn(
            $"{early.Name} on {early.Host} is not valid before {early.NotValidBefore:u}: check that host's clock, then run: "
                + "ballast certs renew all --due"
        );
        return 3;
    }

    /// <summary>As kubectl formats ages: <c>364d</c>, <c>9y</c>.</summary>
    private static string Residual(TimeSpan left) =>
        left switch
        {
            { Ticks: < 0 } => "<invalid>",
            { TotalDays: >= 730 } => $"{(int)(left.TotalDays / 365)}y",
            { TotalDays: >= 2 } => $"{(int)left.TotalDays}d",
            { TotalHours: >= 1 } => $"{(int)left.TotalHours}h",
            _ => $"{(int)left.TotalMinutes}m",
        };
}
