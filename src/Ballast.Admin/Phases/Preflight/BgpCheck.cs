using System.Net.NetworkInformation;
using Ballast.Admin.Bird;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;

namespace Ballast.Admin.Phases.Preflight;

/// <summary>Checks that this host can run BIRD, and would disturb no other BGP speaker.</summary>
public sealed class BgpCheck : IPreflightCheck
{
    private const int Port = 179;

    async Task<IReadOnlyList<PreflightFinding>> IPreflightCheck.RunAsync(PhaseContext context, CancellationToken cancel) =>
        context.Bgp is not null ? await FindAsync(context.Paths, cancel)
        : context is { IsControlPlane: true, Cluster.Bgp: not null } ? [new("BGPPeers", IsError: true, NoPeerIn(context.Settings.Zone))]
        : [];

    /// <summary>For a host that is to run BIRD.</summary>
    public static async Task<IReadOnlyList<PreflightFinding>> FindAsync(HostPaths paths, CancellationToken cancel)
    {
        List<PreflightFinding> findings = [.. await new ProgramVersionCheck().RunAsync(MachinePackages.ForBgp, cancel)];
        if (!new HostBird(paths).IsSetUp && OtherSpeaker() is { } sign)
            findings.Add(
                new(
                    "BGPSpeaker",
                    IsError: true,
                    $"another BGP speaker, such as Calico's, {sign}: a router takes only one session from each host, so remove "
                        + $"{BgpSettings.Field}, and let that speaker announce the addresses"
                )
            );
        return findings;
    }

    private static string NoPeerIn(string? zone) =>
        $"no entry of {BgpSettings.Field}.peers is for {(zone is null ? "hosts without a zone" : $"the zone {zone}")}";

    /// <summary>Some, like MetalLB's, only connect and do not listen.</summary>
    private static string? OtherSpeaker()
    {
        var tcp = IPGlobalProperties.GetIPGlobalProperties();
        return tcp.GetActiveTcpListeners().Any(listener => listener.Port == Port) ? $"listens on port {Port}"
            : tcp.GetActiveTcpConnections().FirstOrDefault(c => c is { State: TcpState.Established, RemoteEndPoint.Port: Port }) is { } open
                ? $"is connected to {open.RemoteEndPoint.Address}"
            : null;
    }
}
