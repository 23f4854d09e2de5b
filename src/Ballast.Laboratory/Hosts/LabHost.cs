using System.Net;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Hosts;

/// <summary>A host of <c>up</c>: a folder, an address and, as root, a network namespace.</summary>
internal sealed class LabHost(ClusterSpec spec, ClusterHost host, HostPaths paths, string program, TimeProvider time)
    : LocalHost(new(host.Name, host.IPAddress, paths), program, time)
{
    private readonly HostDaemons _daemons = new(spec, host, paths, program);

    public override Task<IReadOnlyList<IPAddress>> AddressesAsync(CancellationToken cancel) =>
        Task.FromResult<IReadOnlyList<IPAddress>>([Host.Address]);

    public override Task<ProcessResult> RunAsync(ProcessSpec program, CancellationToken cancel) =>
        base.RunAsync(
            File.Exists(Paths.NetworkNamespace)
                ? program with
                {
                    Program = "nsenter",
                    Arguments = [$"--net={Paths.NetworkNamespace}", "--", program.Program, .. program.Arguments],
                }
                : program,
            cancel
        );

    /// <summary>Also plugs the host in.</summary>
    public override Task StartServicesAsync(CancellationToken cancel)
    {
        _daemons.EnsureRunning();
        return Task.CompletedTask;
    }
}
