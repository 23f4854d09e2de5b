using System.CommandLine;
using Ballast.Admin;
using Ballast.Apply.Agent;
using Ballast.Apply.Revocations;

namespace Ballast.Commands.Certs;

/// <summary><c>ballast certs list</c>.</summary>
internal static class ListCommand
{
    public static Command Create()
    {
        var command = new Command(
            "list",
            "List the client certificates that the cluster has issued or seen, and who requested them."
        ).WithExamples("ballast certs list", "ballast certs list -f cluster.yaml -o json");
        var output = new Output(command);
        return command.OnControlPlaneAgents(
            async (hosts, _, result, cancel) =>
            {
                var inventory = (await CertificateRevocation.SurveyAsync(hosts, cancel)).Inventory;
                Write(output, result, inventory.List());
                return ClusterFileSelection.LeftOut(inventory.Problems);
            }
        );
    }

    public static void Write(Output output, ParseResult result, IReadOnlyList<ListedCertificate> certificates) =>
        output.Write(
            result,
            certificates,
            ("USER", c => Printable(c.User)),
            ("GROUPS", c => Printable(string.Join(',', c.Groups))),
            ("SERIAL", c => c.Serial),
            ("EXPIRES", c => $"{c.NotAfter:u}"),
            ("STATUS", c => c.Status),
            ("ORIGIN", c => c.RequestedBy is { } user ? $"requested by {Printable(user)}" : string.Join(", ", c.HeldBy))
        );

    /// <summary>For the end of a rotation, which has succeeded whatever happens here.</summary>
    public static async Task WriteSurvivorsAsync(HostAgents hosts, string flags, CancellationToken cancel)
    {
        try
        {
            if (await (await CertificateRevocation.SurveyAsync(hosts, cancel)).SurvivorsAsync(cancel) is [_, ..] survivors)
                Output.WriteLines([
                    "",
                    "These still work. After a leak, revoke or delete those that you do not trust:",
                    .. survivors.Select(one => $"  {Printable(one)}"),
                ]);
        }
        catch (ClusterException failure)
        {
            await Console.Error.WriteLineAsync(
                $"! {failure.Message}; to see which certificates still work: ballast certs list{flags}",
                CancellationToken.None
            );
        }
    }

    /// <summary>Whoever requests a certificate chooses its names.</summary>
    public static string Printable(string name) => string.Concat(name.Select(c => char.IsControl(c) ? '?' : c));
}
