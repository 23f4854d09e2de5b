using System.CommandLine;
using Ballast.Apply.Agent;
using Ballast.Apply.Revocations;

namespace Ballast.Commands.Certs;

internal static class CredentialHostSelection
{
    /// <param name="flags">What a follow-up command needs to select the same cluster.</param>
    public delegate Task<int> OnHosts(HostAgents hosts, string flags, ParseResult result, CancellationToken cancel);

    /// <summary>One action for a cluster of <c>up</c>, for this machine, and for <c>-f</c>.</summary>
    public static Command OnCredentialHosts(this Command command, OnHosts run)
    {
        var (selection, time) = (new HostSetSelection(command), TimeProvider.System);
        command.OnRun(
            (result, cancel) =>
                run(CredentialHosts.Of(selection.ToChange(result), new ConsoleSteps(time), time), selection.Flags(result), result, cancel)
        );
        return command.WithFile(
            async (machines, result, cancel) =>
                await run(await CredentialHosts.OfAsync(machines, new ConsoleSteps(time), cancel), machines.Flags, result, cancel)
        );
    }
}
