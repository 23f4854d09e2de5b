using System.CommandLine;
using System.Net;
using System.Text.RegularExpressions;
using Ballast.Admin.Adoption;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.ApiServer;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.ControllerManager;
using Ballast.Kubelet;
using Ballast.Scheduler;

namespace Ballast.Commands;

/// <summary>Asks the components' own declarations of their flags.</summary>
internal sealed partial class ComponentChecks : IComponentChecks
{
    private readonly Dictionary<string, Command> _commands = [];

    public string? HelpOf(string component, string flag) =>
        CommandOf(component).Options.FirstOrDefault(option => option.Name == $"--{flag}")?.Description;

    /// <summary>
    /// Why components would not start with the file's flags. The files that flags name are on the hosts, and are not read.
    /// </summary>
    public async Task<IReadOnlyList<string>> ProblemsAsync(ClusterFile file)
    {
        var host = new Host("host", IPAddress.Loopback, new("/nonexistent"));
        var problems = new List<string>();
        var pods = new HostFiles(file.Cluster, host, TimeProvider.System).Pods.ControlPlane(["https://localhost:2379"]);
        // A patch may swap in another program.
        foreach (var pod in pods.Where(pod => pod.KeepsCommandWith(file.ControlPlanePatches)))
            problems.AddRange(await ProblemsAsync(pod.Component, [.. pod.Command.Skip(1)]));
        foreach (var arguments in file.KubeletArguments)
            problems.AddRange(
                await ProblemsAsync(
                    "kubelet",
                    [.. arguments.Select(flag => $"--{flag.Key}={flag.Value}")],
                    SharedKubeletConfiguration.Default(file.Cluster)
                )
            );
        return [.. problems.Distinct()];
    }

    public async Task<(string? Problem, IReadOnlyList<string> Warnings)> CheckAsync(IReadOnlyList<string> command, string? configuration)
    {
        var component = command[0];
        var flags = command.Skip(1).ToList();
        if (CommandLine.Parse(CommandOf(component), [.. flags]).Errors is [_, ..] errors)
            return (string.Join("; ", errors.Select(error => error.Message)), []);
        return component switch
        {
            "kubelet" => await ReadAsync(flags, set =>
                KubeletCommand.DeclareFlags(set, ConfigurationFile.Parse(configuration!, "config.yaml"))
            ),
            "kube-apiserver" => await ReadAsync(flags, set => WithoutWarnings(DeclareApiServer(set))),
            "kube-controller-manager" => await ReadAsync(flags.FindAll(NamesNoFile), set =>
                WithoutWarnings(KubeControllerManagerCommand.DeclareFlags(set))
            ),
            "kube-scheduler" => await ReadAsync(flags, set => WithoutWarnings(KubeSchedulerCommand.DeclareFlags(set))),
            _ => (null, []),
        };
    }

    private async Task<IEnumerable<string>> ProblemsAsync(string component, string[] flags, string? configuration = null)
    {
        var problems = UnknownFlags(component, flags).ToList();
        // A kubelet looks at its machine's files, processors and addresses while it reads its flags.
        var portable = component == "kubelet" ? flags.Where(flag => !OfMachine().IsMatch(flag)).Append("--node-ip=127.0.0.1") : flags;
        if (problems is [] && await CheckAsync([component, .. portable], configuration) is { Problem: { } wrong })
            problems.Add(wrong);
        return problems.Select(problem => $"{component} would not start: {problem}");
    }

    private IEnumerable<string> UnknownFlags(string component, string[] flags) =>
        from flag in flags.Select(flag => flag.Split('=')[0]).Distinct()
        let known = CommandOf(component).Options.SelectMany(option => option.Aliases.Prepend(option.Name))
        where !known.Contains(flag)
        let nearest = CommandLine.Nearest(flag, known)
        select $"unknown flag \"{flag}\"" + (nearest is null ? "" : $", did you mean \"{nearest}\"?");

    [GeneratedRegex("=/|^--[a-z-]*cpu")]
    private static partial Regex OfMachine();

    private static bool NamesNoFile(string flag) => !flag.Split('=')[0].EndsWith("-file", StringComparison.Ordinal);

    private static Action DeclareApiServer(FlagSet flags)
    {
        var read = KubeApiServerCommand.DeclareFlags(flags);
        return () => read();
    }

    private static Func<IReadOnlyList<string>> WithoutWarnings(Action read) =>
        () =>
        {
            read();
            return [];
        };

    private static async Task<(string?, IReadOnlyList<string>)> ReadAsync(
        List<string> flags,
        Func<FlagSet, Func<IReadOnlyList<string>>> declare
    )
    {
        (string?, IReadOnlyList<string>) verdict = (null, []);
        var reader = ComponentCommand.Create("check", "", set =>
        {
            var read = declare(set);
            return (_, _) =>
            {
                try
                {
                    verdict = (null, read());
                }
                catch (UsageException refused)
                {
                    verdict = (refused.Message, []);
                }
                return Task.FromResult(0);
            };
        });
        await CommandLine
            .Parse(reader, [.. flags])
            .InvokeAsync(new() { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false });
        return verdict;
    }

    private Command CommandOf(string component) =>
        _commands.TryGetValue(component, out var known) ? known : _commands[component] = CommandTree.For([component]).Subcommands.Single();
}
