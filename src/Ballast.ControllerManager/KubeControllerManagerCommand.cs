using System.CommandLine;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Linux;
using Microsoft.Extensions.Logging.Abstractions;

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

    /// <summary>The result reads the parsed flags, and throws <see cref="UsageException"/> for a wrong one.</summary>
    public static Action DeclareFlags(FlagSet flags)
    {
        var declared = new ControllerManagerFlags(flags);
        return () =>
        {
            KnownControllers.Select(declared.Controllers.Value, declared.ToOptions(NullLogger.Instance).Gates);
            _ = (declared.BindAddress, declared.LeaderElection.Configuration, declared.Tls());
        };
    }
}
