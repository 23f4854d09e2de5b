using System.CommandLine;
using Ballast.Admin.Hosts;
using Ballast.Apply.Faults;
using Ballast.Kubelet.Containerd;

namespace Ballast.Commands.Drill;

/// <summary><c>ballast drill inject</c>: what <c>drill -f</c> runs on a machine.</summary>
internal static class InjectCommand
{
    public static Command Create()
    {
        var request = new Argument<string>("REQUEST") { Description = "The fault or its repair, as JSON." };
        var command = new Command("inject", "Break or repair this machine for a drill.") { request, HostSelection.RootOption() };
        command.Hidden = true;
        command.OnRun(
            async (result, cancel) =>
            {
                if (result.GetValue<string>("--root-dir") != "/")
                    throw new Admin.ClusterException("faults are injected into whole machines: leave out --root-dir", 2);
                HostOwnership.RefuseForeign(new("/"));
                var time = TimeProvider.System;
                var faults = new MachineFaults(Environment.ProcessPath!, new(BusyboxImage.LoadAsync, new ConsoleSteps(time)), time);
                Console.WriteLine(await faults.RunAsync(result.GetValue(request)!, cancel));
                return 0;
            }
        );
        return command.WithExamples("""ballast drill inject '{"action": "heal"}'""");
    }
}
