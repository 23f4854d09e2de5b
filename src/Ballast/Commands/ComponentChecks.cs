using System.CommandLine;
using Ballast.Admin.Adoption;
using Ballast.Admin.Configuration;
using Ballast.ApiServer;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.Kubelet;

namespace Ballast.Commands;

/// <summary>Asks the components' own declarations of their flags.</summary>
internal sealed class ComponentChecks : IComponentChecks
{
    private readonly Dictionary<string, Command> _commands = [];

    public string? HelpOf(string component, string flag) =>
        CommandOf(component).Options.FirstOrDefault(option => option.Name == $"--{flag}")?.Description;

    /// <summary>Only warnings: the hosts may run another build, or upstream's program.</summary>
    public IEnumerable<string> UnknownFlags(ClusterFile file) =>
        ((string[])["kube-apiserver", "kube-controller-manager", "kube-scheduler"])
            .SelectMany(component => UnknownFlags(component, file.Cluster.ArgumentsOf(component)))
            .Concat(UnknownFlags("kubelet", file.Hosts.SelectMany(host => file.SettingsOf(host).KubeletArguments)));

    public async Task<(string? Problem, IReadOnlyList<string> Warnings)> CheckAsync(IReadOnlyList<string> command, string? configuration)
    {
        var (component, flags) = (command[0], command.Skip(1).ToList());
        if (CommandOf(component).Parse(flags).Errors is [_, ..] errors)
            return (string.Join("; ", errors.Select(error => error.Message)), []);
        return component switch
        {
            "kubelet" => await ReadAsync(flags, set =>
                KubeletCommand.DeclareFlags(set, ConfigurationFile.Parse(configuration!, "config.yaml"))
            ),
            "kube-apiserver" => await ReadAsync(flags, DeclareApiServer),
            _ => (null, []),
        };
    }

    private IEnumerable<string> UnknownFlags(string component, IEnumerable<KeyValuePair<string, string>> arguments) =>
        from flag in arguments.Select(argument => $"--{argument.Key}").Distinct()
        let known = CommandOf(component).Options.SelectMany(option => option.Aliases.Prepend(option.Name))
        where !known.Contains(flag)
        let nearest = CommandLine.Nearest(flag, known)
        select $"{component} would not start: unknown flag \"{flag}\"" + (nearest is null ? "" : $", did you mean \"{nearest}\"?");

    private static Func<IReadOnlyList<string>> DeclareApiServer(FlagSet flags)
    {
        var read = KubeApiServerCommand.DeclareFlags(flags);
        return () =>
        {
            read();
            return [];
        };
    }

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
        await reader.Parse(flags).InvokeAsync(new() { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false });
        return verdict;
    }

    private Command CommandOf(string component) =>
        _commands.TryGetValue(component, out var known) ? known : _commands[component] = CommandTree.For([component]).Subcommands.Single();
}
