using System.CommandLine;
using System.Net;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;

namespace Ballast.Commands;

/// <summary><c>ballast rejoin</c>.</summary>
internal static class RejoinCommand
{
    public static Command Create()
    {
        var command = new Command("rejoin", "Bring this worker back after its address has changed. Needs no token.").WithExamples(
            "ballast rejoin",
            "ballast rejoin --address 10.0.7.23"
        );
        var root = HostSelection.RootOption();
        var address = new Option<string?>("--address")
        {
            Description = "The worker's new address. Default: the machine's address in the subnet of the old one.",
            HelpName = "ADDRESS",
        };
        var ifMoved = new Option<bool>("--if-moved")
        {
            Description = "Say nothing if the machine still has its address, and do not wait. The kubelet's supervisor runs it so.",
        };
        var wait = InitCommand.WaitOption();
        foreach (var option in new Option[] { root, address, ifMoved, wait })
            command.Options.Add(option);
        command.OnRun(
            async (result, cancel) =>
            {
                var paths = new HostPaths(Path.GetFullPath(result.GetValue(root)!));
                var isSupervisor = result.GetValue(ifMoved);
                if (isSupervisor && HostIdentity.NodeName(paths) is null)
                    return 0;
                HostOwnership.RefuseForeign(paths);
                var host = HostIdentity.Read(paths);
                var change = new AddressChange(host, new ConsoleSteps(TimeProvider.System), TimeProvider.System);
                await change.RefuseCloneAsync(isUnasked: isSupervisor, cancel);
                var wanted =
                    result.GetValue(address) is { } text ? Parse(text)
                    : change.IsNeeded ? change.Successor()
                    : host.Address;
                if (!wanted.Equals(host.Address))
                    await change.RunAsync(wanted, cancel);
                if (isSupervisor)
                    return 0;
                await change.WaitAsync(InitCommand.Timeout(result, wait), cancel);
                Console.WriteLine($"{host.Name} is Ready at {wanted}.");
                return 0;
            }
        );
        return command;
    }

    private static IPAddress Parse(string text) =>
        IPAddress.TryParse(text, out var address) ? address : throw new ClusterException($"--address {text} is not an address", 2);
}
