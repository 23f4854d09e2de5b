using System.Diagnostics;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>
/// A router with a subnet for each zone, <c>10.0.ZONE.0/24</c>. It knows no route to pods or to the outside, and has no link to this
/// machine. Disposing ends what was started on it.
/// </summary>
internal sealed class RoutedNetwork : IAsyncDisposable
{
    /// <summary>An address of the router, in none of the zones.</summary>
    public const string Router = "10.0.100.1";

    private const string Create = """
        ip netns add $1
        ip netns exec $1 sh -ec '
          echo 1 >/proc/sys/net/ipv4/ip_forward
          ip link set lo up
          ip address add $0/32 dev lo
          for zone in 1 2 3; do
            ip link add zone$zone up type bridge
            ip address add 10.0.$zone.1/24 dev zone$zone
          done' $2
        """;

    /// <summary>The first interface leads nowhere, as Docker's does.</summary>
    private const string Plug = """
        router=$1 machine=$2 zone=$3 number=$4
        ip -n $router link delete port$number 2>/dev/null || true
        ip netns delete $machine 2>/dev/null || true
        ip netns add $machine
        ip -n $machine link set lo up
        ip -n $machine link add docker0 up type bridge
        ip -n $machine address add 172.17.0.1/16 dev docker0
        ip -n $router link add port$number up master zone$zone type veth peer name eth0 address 02:00:00:00:00:$number netns $machine
        ip -n $machine address add 10.0.$zone.$number/24 dev eth0
        ip -n $machine link set eth0 up
        ip -n $machine route add default via 10.0.$zone.1
        """;

    private readonly string _router = $"ballast-router-{Random.Shared.Next():x}";
    private readonly HashSet<string> _namespaces = [];
    private readonly List<Process> _started = [];

    private RoutedNetwork() { }

    public string RouterNamespace => $"/run/netns/{_router}";

    public static async Task<RoutedNetwork> CreateAsync()
    {
        var network = new RoutedNetwork();
        (await Shell.RunAsync("sh", ["-ec", Create, "sh", network._router, Router])).MustSucceed();
        return network;
    }

    public static string Address(int zone, int number) => $"10.0.{zone}.{number}";

    /// <summary>Makes a machine's network anew, as it is after a boot.</summary>
    /// <param name="zone">1 to 3.</param>
    /// <param name="number">Two digits, which no other machine has.</param>
    /// <returns>The path of its namespace.</returns>
    public async Task<string> PlugAsync(int zone, int number)
    {
        var machine = $"{_router}-{number}";
        lock (_namespaces)
            _namespaces.Add(machine);
        (await Shell.RunAsync("sh", ["-ec", Plug, "sh", _router, machine, $"{zone}", $"{number}"])).MustSucceed();
        return $"/run/netns/{machine}";
    }

    /// <summary>Switches a machine's port of the switch on or off. Its own interface loses the carrier, and keeps its addresses.</summary>
    public async Task SetPortAsync(int number, bool isUp) =>
        (await Shell.RunAsync("ip", ["-n", _router, "link", "set", $"port{number}", isUp ? "up" : "down"])).MustSucceed();

    /// <summary>Runs a program of this machine on the router.</summary>
    public Task<ShellResult> RunAsync(string program, string[] arguments, string? input = null) =>
        Shell.RunAsync("nsenter", [$"--net=/run/netns/{_router}", program, .. arguments], input: input);

    /// <summary>Starts a program of this machine on the router, which goes on until the end.</summary>
    public void Start(string program, params string[] arguments) =>
        _started.Add(
            Process.Start(
                "nsenter",
                [$"--net=/run/netns/{_router}", "sh", "-c", "exec \"$@\" >/dev/null 2>&1", "sh", program, .. arguments]
            )
        );

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _started)
        {
            process.Kill();
            process.Dispose();
        }
        foreach (var name in _namespaces.Append(_router))
            await Shell.RunAsync("ip", ["netns", "delete", name]);
    }
}
