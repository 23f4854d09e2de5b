using System.CommandLine;
using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Flags;
using Ballast.Laboratory.Faults;

namespace Ballast.Commands;

/// <summary><c>ballast node stop|kill|start|pause|resume|partition|heal|slow HOST</c>.</summary>
internal static class NodeCommand
{
    private const string HostHelp = "The host's name, as 'ballast status' shows it.";

    public static Command Create()
    {
        var command = new Command(
            "node",
            "Stop, kill, start, pause or resume everything on one host, or break its network or its disk."
        ).WithExamples(
            "ballast node kill control-plane-1",
            "ballast node start control-plane-1",
            "ballast node partition control-plane-1",
            "ballast node heal"
        );
        command.Subcommands.Add(
            Verb("stop", "Stop everything on the host gracefully (SIGTERM).", "is stopped", (hosts, host, cancel) =>
                hosts.StopAsync(host, cancel)
            )
        );
        command.Subcommands.Add(
            Verb("kill", "Kill everything on the host (SIGKILL), like a power cut.", "is dead", (hosts, host, cancel) =>
                hosts.KillAsync(host, cancel)
            )
        );
        command.Subcommands.Add(Verb("start", "Start the host again.", "is started", (hosts, host, _) => Do(() => hosts.Start(host))));
        command.Subcommands.Add(
            Verb("pause", "Freeze everything on the host (SIGSTOP), like a machine that hangs.", "is frozen", (hosts, host, _) =>
                Do(() => hosts.Pause(host))
            )
        );
        command.Subcommands.Add(
            Verb("resume", "Resume a frozen host (SIGCONT).", "is resumed", (hosts, host, _) => Do(() => hosts.Resume(host)))
        );
        command.Subcommands.Add(Partition());
        command.Subcommands.Add(Heal());
        command.Subcommands.Add(Slow());
        return command;
    }

    private static Command Partition()
    {
        var command = new Command(
            "partition",
            "Cut a host off from the others, like a pulled cable. Everything on it keeps running."
        ).WithExamples(
            "ballast node partition control-plane-1",
            "ballast node partition control-plane-1 --from control-plane-2 --from control-plane-3"
        );
        var from = new Option<string[]>("--from")
        {
            Description = "Only from this host; can be given several times. Default: from all hosts and from this machine.",
            HelpName = "HOST",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [],
        };
        command.Options.Add(from);
        return OnNetwork(command, new Argument<string>("HOST") { Description = HostHelp }, (hosts, host, result) =>
            hosts.Partition(host!, result.GetValue(from)!)
        );
    }

    private static Command Heal() =>
        OnNetwork(
            new Command("heal", "Undo partition and slow, for one host or for all.").WithExamples(
                "ballast node heal",
                "ballast node heal control-plane-1"
            ),
            new Argument<string?>("HOST") { Description = HostHelp, Arity = ArgumentArity.ZeroOrOne },
            (hosts, host, _) => hosts.Heal(host)
        );

    private static Command Slow()
    {
        var command = new Command("slow", "Delay or drop a host's packets, or slow down its disk.").WithExamples(
            "ballast node slow worker-1 --loss 1%",
            "ballast node slow worker-1 --delay 50ms --loss 0.5%",
            "ballast node slow control-plane-1 --disk 50ms"
        );
        var delay = new Option<string>("--delay")
        {
            Description = "How long to delay each packet to the host. Needs a kernel with netem.",
            HelpName = "DURATION",
            DefaultValueFactory = _ => "0",
        };
        var loss = new Option<string>("--loss")
        {
            Description = "How many of the packets to and from the host to drop.",
            HelpName = "PERCENT",
            DefaultValueFactory = _ => "0%",
        };
        var disk = new Option<string>("--disk")
        {
            Description = "How long each write to the host's disk takes. Needs a kernel whose control groups limit writes.",
            HelpName = "DURATION",
            DefaultValueFactory = _ => "0",
        };
        var rate = new Option<int>("--rate") { Description = "The bandwidth of the link to the host, in kbit/s.", HelpName = "KBITS" };
        command.Options.Add(delay);
        command.Options.Add(rate);
        command.Options.Add(loss);
        command.Options.Add(disk);
        return OnNetwork(command, new Argument<string>("HOST") { Description = HostHelp }, (hosts, host, result) =>
        {
            var late = Delay("--delay", result.GetValue(delay)!, TimeSpan.FromMinutes(1));
            var lost = PerMille(result.GetValue(loss)!);
            var write = Delay("--disk", result.GetValue(disk)!, TimeSpan.FromSeconds(1));
            var kilobits = result.GetValue(rate);
            if (kilobits < 0)
                throw new ClusterException($"--rate {kilobits} is not a bandwidth in kbit/s, like 1000", 2);
            if (late == TimeSpan.Zero && kilobits == 0 && lost == 0 && write == TimeSpan.Zero)
                throw new ClusterException("say how slow: --delay 50ms, --loss 1%, --disk 50ms, --rate 1000, or several of them", 2);
            return hosts.Slow(host!, late, lost, write, kilobits);
        });
    }

    private static TimeSpan Delay(string option, string text, TimeSpan most) =>
        GoDuration.TryParse(text, out var delay) && delay >= TimeSpan.Zero && delay <= most
            ? delay
            : throw new ClusterException($"{option} {text} is not a duration of up to {most.TotalSeconds:0} s, like 50ms", 2);

    private static int PerMille(string text) =>
        decimal.TryParse(text.TrimEnd('%'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
        && percent is >= 0 and <= 100
        && percent * 10 == Math.Floor(percent * 10)
            ? (int)(percent * 10)
            : throw new ClusterException($"--loss {text} is not a percentage with one decimal at most, like 1% or 0.5%", 2);

    private static Command OnNetwork<T>(Command command, Argument<T> host, Func<ClusterHosts, T?, ParseResult, HostFaults> act)
    {
        var cluster = new ClusterSelection(command);
        command.Arguments.Add(host);
        command.OnRun(
            async (result, cancel) =>
            {
                await new MachinePackages(Console.Error.WriteLine).EnsureAsync(["nftables"], cancel);
                var hosts = new ClusterHosts(cluster.Directory(result), Environment.ProcessPath!, TimeProvider.System);
                var faults = act(hosts, result.GetValue(host), result).All;
                Console.WriteLine(faults.Count == 0 ? "Everything is healthy again." : string.Join('\n', faults.Select(f => $"{f}.")));
                return 0;
            }
        );
        return command;
    }

    private static Command Verb(string name, string description, string done, Func<ClusterHosts, string, CancellationToken, Task> act)
    {
        var command = new Command(name, description).WithExamples($"ballast node {name} worker-1");
        var cluster = new ClusterSelection(command);
        var host = new Argument<string>("HOST") { Description = HostHelp };
        command.Arguments.Add(host);
        command.OnRun(
            async (result, cancel) =>
            {
                var hosts = new ClusterHosts(cluster.Directory(result), Environment.ProcessPath!, TimeProvider.System);
                await act(hosts, result.GetValue(host)!, cancel);
                Console.WriteLine($"{result.GetValue(host)} {done}.");
                return 0;
            }
        );
        return command;
    }

    private static Task Do(Action action)
    {
        action();
        return Task.CompletedTask;
    }
}
