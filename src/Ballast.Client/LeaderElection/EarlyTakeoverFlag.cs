using System.Net;
using Ballast.ComponentBase.Flags;

namespace Ballast.Client.LeaderElection;

/// <summary>The switch for <see cref="EarlyTakeover"/>, for components whose only effects are fenced writes.</summary>
public sealed class EarlyTakeoverFlag(FlagSet flags)
{
    private readonly Flag<bool> _enabled = flags.Bool(
        "leader-elect-early-takeover",
        true,
        "Replace a leader before its lease expires if it has missed a renewal and does not answer at its --secure-port. Needs a "
            + "--bind-address that the standbys can reach. Set it to false if any API server is not Ballast's."
    );

    /// <summary>Where standbys look for this process. Null if the flag is off, or the address names no single host and port.</summary>
    public IPEndPoint? EndpointOf(IPAddress address, int port) =>
        _enabled.Value && port > 0 && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any) ? new(address, port) : null;
}
