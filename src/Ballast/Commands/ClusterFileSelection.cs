using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Machines;
using Ballast.Apply.Ssh;

namespace Ballast.Commands;

/// <summary><c>-f cluster.yaml</c>: selects a file's machines, in place of what a <see cref="HostSetSelection"/> finds.</summary>
internal static class ClusterFileSelection
{
    private const string Name = "--file";

    private static readonly string[] Local = ["--name", "--data-dir", "--root-dir", "--kubeconfig"];

    public delegate Task<int> OnMachines(ClusterMachines machines, ParseResult result, CancellationToken cancel);

    public static Option<string?> Option(params string[] aliases) =>
        new(Name, aliases) { Description = "Work on the machines of this cluster file, over SSH.", HelpName = "FILE" };

    extension(Command command)
    {
        /// <summary>Adds <c>-f</c> to a command that has its action. With it, <paramref name="run"/> is the action instead.</summary>
        public Command WithFile(OnMachines run)
        {
            var file = Option("-f");
            command.Options.Add(file);
            return command.WithFile(result => result.GetValue(file), run);
        }

        /// <summary>As above, for a command that finds the file's name in another way.</summary>
        public Command WithFile(Func<ParseResult, string?> path, OnMachines run)
        {
            var local = (AsynchronousCommandLineAction)command.Action!;
            command.OnRun(
                async (result, cancel) =>
                {
                    await using var machines = await OpenAsync(result, path(result)!, cancel);
                    return await run(machines, result, cancel);
                }
            );
            var remote = (AsynchronousCommandLineAction)command.Action!;
            command.SetAction((result, cancel) => (path(result) is null ? local : remote).InvokeAsync(result, cancel));
            return command;
        }

        /// <summary>Adds <c>-f</c> to a command that any one control plane can do for the whole cluster.</summary>
        public Command WithFileOnAnyControlPlane() =>
            command.WithFile(
                async (machines, result, cancel) =>
                {
                    var host = await machines.AnyControlPlaneAsync(cancel);
                    await Console.Error.WriteLineAsync($"On {host.Name}:", CancellationToken.None);
                    return await host.Ballast.ShowAsync(Typed(result), cancel);
                }
            );
    }

    /// <summary>Says why each host was left out.</summary>
    /// <returns>The exit code.</returns>
    public static int LeftOut(IEnumerable<string?> reasons)
    {
        var given = reasons.OfType<string>().ToList();
        foreach (var reason in given)
            Console.Error.WriteLine($"! left out: {reason}");
        return given.Count == 0 ? 0 : 1;
    }

    private static Task<ClusterMachines> OpenAsync(ParseResult result, string path, CancellationToken cancel)
    {
        var given = result.CommandResult.Children.OfType<OptionResult>().Where(option => !option.Implicit);
        if (given.Select(option => option.Option.Name).FirstOrDefault(Local.Contains) is { } other)
            throw new ClusterException($"{Name} cannot be combined with {other}", 2);
        var steps = new ConsoleSteps(TimeProvider.System);
        return ClusterMachines.OpenAsync(
            ClusterFile.Read(path),
            path,
            new SshOptions(),
            (host, warning) => steps.Warn($"{host}: {warning}"),
            cancel
        );
    }

    /// <summary>The command line for a host: without the file, and with times that mean the same there.</summary>
    public static string[] Typed(ParseResult result)
    {
        var local = result.CommandResult.Children.OfType<OptionResult>().Where(given => given.Option is TimeOption or { Name: Name });
        return
        [
            .. result
                .Tokens.Where(token => !local.SelectMany(o => o.Tokens.Append(o.IdentifierToken)).Any(own => ReferenceEquals(own, token)))
                .Select(token => token.Value),
            .. local.Select(given => given.Option).OfType<TimeOption>().SelectMany(time => time.Flag(result)),
        ];
    }
}
