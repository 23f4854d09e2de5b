using System.Net.NetworkInformation;
using Ballast.ComponentBase.Processes;

namespace Ballast.ComponentBase.Bgp;

/// <summary>
/// The two interfaces whose addresses BIRD announces. They lead nowhere. The kernel ends an address's lifetime, so the route of a process
/// that hangs is withdrawn without its help.
/// </summary>
public static class BgpInterfaces
{
    public const string Preferred = "ballast-bgp";

    /// <summary>Its addresses are announced as a last resort: routers use them only while no host prefers them.</summary>
    public const string Backup = "ballast-bgp-bak";

    public static IReadOnlyList<string> Both { get; } = [Preferred, Backup];

    /// <summary>They are bridges without ports, because not every kernel has the module <c>dummy</c>.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static async Task EnsureAsync(CancellationToken cancel)
    {
        var present = NetworkInterface.GetAllNetworkInterfaces().Select(link => link.Name);
        foreach (var name in Both.Except(present))
        {
            if ((await new ProcessSpec("ip", "link", "add", name, "up", "type", "bridge").RunAsync(cancel)).Failure is { } failure)
                throw new IOException($"the interface {name} cannot be made: {failure}");
        }
    }
}
