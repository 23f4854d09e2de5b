using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Faults;

/// <summary>Breaks and repairs this machine's network.</summary>
internal static class FaultyLink
{
    /// <summary>Marks the queue as ours, so that no other is ever deleted.</summary>
    private const string Handle = "ba11:";

    public static FaultRules NoRules => new(SshPort());

    public static void Apply(FaultRules rules) => Must(new("nft", "-f", "-") { Input = rules.Render() });

    /// <exception cref="ClusterException">The link has a queue that somebody has configured.</exception>
    public static void Throttle(IPAddress address, int kilobitsPerSecond)
    {
        var link = NetworkInterface
            .GetAllNetworkInterfaces()
            .First(i => i.GetIPProperties().UnicastAddresses.Any(a => a.Address.Equals(address)));
        Must(
            new(
                "tc",
                [
                    "qdisc",
                    "add",
                    "dev",
                    link.Name,
                    "root",
                    "handle",
                    Handle,
                    "tbf",
                    "rate",
                    $"{kilobitsPerSecond}kbit",
                    "burst",
                    "16kb",
                    "latency",
                    "200ms",
                ]
            )
        );
    }

    /// <summary>What is not installed has broken nothing.</summary>
    public static void Heal()
    {
        if (InstalledPrograms.Find("nft") is not null)
            Must(new("nft", "-f", "-") { Input = FaultRules.Remove });
        if (InstalledPrograms.Find("tc") is null)
            return;
        foreach (var line in Must(new("tc", "qdisc", "show")).Split('\n'))
        {
            if (line.Split(' ') is ["qdisc", "tbf", Handle, "dev", var link, ..])
                Must(new("tc", "qdisc", "del", "dev", link, "root", "handle", Handle));
        }
    }

    /// <summary>Where sshd took this session. sudo drops the variable, but the processes above it have it.</summary>
    private static int SshPort()
    {
        for (var id = Environment.ProcessId; id > 1; id = ParentOf(id))
        {
            if (new HostProcess(id, "", 0, Paused: false).Variable("SSH_CONNECTION")?.Split(' ') is [_, _, _, var port])
                return int.Parse(port, CultureInfo.InvariantCulture);
        }
        return 22;
    }

    private static int ParentOf(int id) =>
        int.Parse(
            File.ReadLines($"/proc/{id}/status").First(line => line.StartsWith("PPid:", StringComparison.Ordinal))[5..],
            CultureInfo.InvariantCulture
        );

    private static string Must(ProcessSpec program)
    {
        var result = (program with { Program = InstalledPrograms.Find(program.Program) ?? program.Program }).Run();
        return result.Failure is { } failure ? throw new ClusterException($"{program.Program} refuses: {failure}") : result.Output;
    }
}
