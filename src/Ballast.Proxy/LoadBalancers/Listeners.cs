using System.Globalization;
using System.Net;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Services;

namespace Ballast.Proxy.LoadBalancers;

/// <summary>The ports that this node's own processes listen on, at one moment.</summary>
internal sealed class Listeners
{
    /// <summary>The address is null for a socket on all addresses.</summary>
    private readonly HashSet<(IPAddress? Address, string Protocol, int Port)> _sockets = [];

    /// <exception cref="KernelException">The kernel could not be asked.</exception>
    public static async Task<Listeners> ReadAsync(NetworkTools tools, CancellationToken cancel) =>
        Parse(await tools.RunAsync(["ss", "--no-header", "--listening", "--numeric", "--tcp", "--udp"], cancel));

    /// <param name="table">Lines like <c>tcp LISTEN 0 128 [::]:22 [::]:*</c>.</param>
    public static Listeners Parse(string table)
    {
        var read = new Listeners();
        foreach (var line in table.Split('\n'))
        {
            if (
                line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var protocol, _, _, _, var local, ..]
                && local.LastIndexOf(':') is > 0 and var colon
                && int.TryParse(local[(colon + 1)..], CultureInfo.InvariantCulture, out var port)
            )
            {
                var address = Parsed.Address(local[..colon].Split('%')[0].Trim('[', ']'));
                read._sockets.Add((address?.GetAddressBytes().Any(part => part != 0) == true ? address : null, protocol, port));
            }
        }
        return read;
    }

    public bool Have(Destination destination) =>
        _sockets.Contains((destination.Address, destination.Protocol, destination.Port))
        || _sockets.Contains((null, destination.Protocol, destination.Port));
}
