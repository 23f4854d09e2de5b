using System.CommandLine;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;

namespace Ballast.ControllerManager;

/// <summary><c>ballast kube-controller-manager</c>.</summary>
public static class KubeControllerManagerCommand
{
    public static Command Create() =>
        ComponentCommand.Create(
            "kube-controller-manager",
            "Runs the control loops that move the cluster towards its desired state.",
            flags =>
            {
                var declared = new ControllerManagerFlags(flags);
                return (context, cancel) =>
                {
                    CpuPolicy.UseBatch();
                    return new ControllerManager(declared, context).RunAsync(cancel);
                };
            }
        );
}
