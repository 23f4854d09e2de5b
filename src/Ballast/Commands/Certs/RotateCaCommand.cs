using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Rotations;
using Ballast.Admin.Tokens;

namespace Ballast.Commands.Certs;

/// <summary><c>ballast certs rotate-ca</c>.</summary>
internal static class RotateCaCommand
{
    public static Command Create()
    {
        var command = new Command(
            "rotate-ca",
            "Replace the CAs and the service-account key of a running cluster. If interrupted, run it again. On real machines, run it "
                + "three times on each; every run says where to run it next."
        ).WithExamples(
            "ballast certs rotate-ca",
            "ballast certs rotate-ca --until restart-accepting",
            "ballast certs rotate-ca --certificate-key …      # on further control planes, on real machines"
        );
        var scope = new HostSetSelection(command);
        var until = new Option<string?>("--until")
        {
            Description =
                $"Stop after this step: {string.Join(", ", CaRotation.StepNames)}. After restart-accepting, kubeconfigs hold both CAs: "
                + "the time to copy them elsewhere. Not for real machines, where every run does one stage.",
            HelpName = "STEP",
        };
        until.AcceptOnlyFromAmong([.. CaRotation.StepNames]);
        var key = new Option<string?>("--certificate-key")
        {
            Description = "On real machines: the key to decrypt the new CAs' keys with, as the first control plane printed it.",
            HelpName = "KEY",
        };
        var upload = new Option<bool>("--upload-certs")
        {
            Description = "On real machines: upload the new CAs' keys again, encrypted with a new certificate key.",
        };
        var yes = new Option<bool>("-y", "--yes") { Description = "On real machines: do not ask before a rotation begins." };
        foreach (var option in new Option[] { until, key, upload, yes })
            command.Options.Add(option);
        command.OnRun(
            async (result, cancel) =>
            {
                var hostSet = scope.Of(result);
                var outcome = await new CaRotation(hostSet, new ConsoleSteps(TimeProvider.System), TimeProvider.System)
                {
                    Until = result.GetValue(until),
                    CertificateKey = result.GetValue(key) is { } text ? CertificateKey.Parse(text) : null,
                    Upload = result.GetValue(upload),
                    IsWanted = hosts => result.GetValue(yes) || Confirmed(hosts),
                }.RunAsync(cancel);
                Console.WriteLine(outcome is null ? "Nothing was touched." : new RotationReport(outcome, hostSet.Flags).Text);
                return 0;
            }
        );
        return command;
    }

    /// <summary>An extra run after the last one would start a new rotation.</summary>
    private static bool Confirmed(IReadOnlyList<string> hosts)
    {
        Console.WriteLine(
            "This starts to replace the CAs and the service-account key of the cluster. It takes three runs of this command on each "
                + $"host, and has to be finished: {string.Join(", ", hosts)}."
        );
        if (Console.IsInputRedirected)
            throw new ClusterException("no rotation of the CAs is in progress, and starting one was not confirmed; nothing was touched", 2)
            {
                Hint = "run the same command with --yes",
            };
        Console.Write("Begin? [y/N] ");
        return Console.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }
}
