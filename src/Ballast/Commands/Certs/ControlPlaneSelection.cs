using System.CommandLine;
using Ballast.Apply.Agent;

namespace Ballast.Commands.Certs;

internal static class ControlPlaneSelection
{
    /// <param name="flags">What a follow-up command needs to select the same cluster.</param>
    public delegate Task<int> OnHosts(HostAgents hosts, string flags, ParseResult result, CancellationToken cancel);

    /// <summary>One action for a cluster of <c>up</c>, for this machine, and for <c>-f</c>.</summary>
    public static Command OnControlPlaneAgents(this Command command, OnHosts run)
    {
        var selection = new HostSetSelection(command);
        var time = TimeProvider.System;
        command.OnRun(
            (result, cancel) =>
                run(HostAgents.OfControlPlanes(selection.Of(result), new ConsoleSteps(time), time), selection.Flags(result), result, cancel)
        );
        return command.WithFile(
            async (machines, result, cancel) => await run(await machines.ControlPlaneAgentsAsync(cancel), machines.Flags, result, cancel)
        );
    }
}
