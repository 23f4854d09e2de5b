using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Apply.Machines;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Profiling;

namespace Ballast.Commands;

/// <summary><c>ballast debug stacks|profile</c>. They look at a process from outside, so they need neither its port nor its help.</summary>
internal static class DebugCommand
{
    public static Command Create()
    {
        var command = new Command("debug", "Show where a running component hangs, or spends its time.").WithExamples(
            "ballast debug stacks kubelet",
            "ballast debug profile kube-apiserver"
        );
        command.Subcommands.Add(Stacks());
        command.Subcommands.Add(Profile());
        return command;
    }

    private static Command Stacks()
    {
        var command = new Command(
            "stacks",
            "Print the stack of each thread. Needs elfutils. Exit code 3 if stacks are missing."
        ).WithExamples("ballast debug stacks kube-apiserver@control-plane-1", "ballast debug stacks -f cluster.yaml kubelet@worker-1");
        var scope = new HostSetSelection(command);
        var target = TargetOf(command);
        command.OnRun(
            (result, _) =>
            {
                var isWhole = true;
                foreach (var (name, process) in Find(scope, result, result.GetValue(target)))
                {
                    var stacks = ThreadStacks.Of(process);
                    Console.WriteLine($"{name}, process {process}\n\n{stacks}");
                    isWhole &= stacks.Problem is null;
                }
                return Task.FromResult(isWhole ? 0 : 3);
            }
        );
        return command.WithFile((machines, result, cancel) => OnMachineAsync(machines, result.GetValue(target), ["stacks"], cancel));
    }

    private static Command Profile()
    {
        var command = new Command("profile", "Print the methods that take the most processor time.").WithExamples(
            "ballast debug profile kube-apiserver@control-plane-1",
            "ballast debug profile --seconds 60 --pprof cpu.pprof kube-scheduler"
        );
        var scope = new HostSetSelection(command);
        var target = TargetOf(command);
        var seconds = new Option<int>("--seconds")
        {
            Description = "How long to take samples.",
            DefaultValueFactory = _ => 10,
            HelpName = "N",
        };
        var pprof = new Option<string?>("--pprof")
        {
            Description = "Also write the profile of one component for go tool pprof. With -f, the file is on that host.",
            HelpName = "FILE",
        };
        command.Options.Add(seconds);
        command.Options.Add(pprof);
        command.OnRun(
            (result, cancel) =>
                ProfileAsync(Find(scope, result, result.GetValue(target)), result.GetValue(seconds), result.GetValue(pprof), cancel)
        );
        return command.WithFile(
            (machines, result, cancel) =>
            {
                string[] file = result.GetValue(pprof) is { } path ? [$"--pprof={path}"] : [];
                return OnMachineAsync(
                    machines,
                    result.GetValue(target),
                    ["profile", $"--seconds={result.GetValue(seconds)}", .. file],
                    cancel
                );
            }
        );
    }

    private static async Task<int> ProfileAsync(List<(string Name, int Process)> found, int seconds, string? file, CancellationToken cancel)
    {
        if (seconds is < 1 or > CpuProfile.MostSeconds)
            throw new ClusterException($"--seconds must be from 1 to {CpuProfile.MostSeconds}", 2);
        if (file is not null && found.Count > 1)
            throw new ClusterException($"--pprof takes one process, and {found.Count} are meant: name one, like {found[0].Name}", 2);
        await Console.Error.WriteLineAsync($"Taking samples for {seconds} s", CancellationToken.None);
        var duration = TimeSpan.FromSeconds(seconds);
        var profiles = await Task.WhenAll(found.Select(one => CpuProfile.RecordAsync(one.Process, duration, TimeProvider.System, cancel)));
        foreach (var ((name, process), profile) in found.Zip(profiles))
            Console.WriteLine($"{name}, process {process}: {profile}");
        if (file is not null)
        {
            using var content = new MemoryStream(profiles[0].ToPprof());
            OutputFile.Create(file, () => AtomicFile.Write(Path.GetFullPath(file), content, AtomicFile.Public));
        }
        return 0;
    }

    private static Argument<string?> TargetOf(Command command)
    {
        var target = new Argument<string?>("COMPONENT@HOST")
        {
            Description = "One of Ballast's own components, such as kubelet, with or without a host. Default: all on this machine.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        command.Arguments.Add(target);
        return target;
    }

    private static (string Component, string Host) Split(string? target)
    {
        var parts = (target ?? "").Split('@', 2);
        return parts[0].Length == 0 || ProgramName.IsComponent(parts[0])
            ? (parts[0], parts.ElementAtOrDefault(1) ?? "")
            : throw new ClusterException($"\"{parts[0]}\" is not one of Ballast's own components, such as kubelet or kube-apiserver", 2);
    }

    private static List<(string Name, int Process)> Find(HostSetSelection scope, ParseResult result, string? target)
    {
        var (component, hostName) = Split(target);
        List<(string, int)> found =
        [
            .. from host in scope.HostsHere(result)
            where hostName.Length == 0 || host.Name == hostName
            from process in new HostProcesses(host.Paths).List()
            where component.Length == 0 ? ProgramName.IsComponent(process.Component) : process.Component == component
            select ($"{process.Component}@{host.Name}", process.Id),
        ];
        return found.Count > 0
            ? found
            : throw new ClusterException(target is null ? "no component runs here" : $"{target} does not run here")
            {
                Hint = Environment.IsPrivilegedProcess
                    ? $"see what is running: ballast status{scope.Flags(result)}"
                    : "run the command as root",
            };
    }

    private static async Task<int> OnMachineAsync(ClusterMachines machines, string? target, string[] verb, CancellationToken cancel)
    {
        var (component, host) = Split(target);
        if (host.Length == 0)
            throw new ClusterException("with -f, name a host too, like kubelet@worker-1", 2);
        return await (await machines.NamedAsync(host, cancel)).Ballast.ShowAsync(["debug", .. verb, $"{component}@"], cancel);
    }
}
