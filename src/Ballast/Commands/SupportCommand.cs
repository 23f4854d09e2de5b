using System.CommandLine;
using Ballast.Admin;
using Ballast.Apply.Support;

namespace Ballast.Commands;

/// <summary><c>ballast support</c>.</summary>
internal static class SupportCommand
{
    private const int MostMebibytes = 1024;

    public static Command Create()
    {
        var command = new Command(
            "support",
            "Gather status, logs and configuration in one archive, without credentials. Exit code 3 if a host is left out."
        ).WithExamples("ballast support -f cluster.yaml", "ballast support --max-size 10 ticket-42.tar.gz");
        var scope = new HostSetSelection(command);
        var time = TimeProvider.System;
        var file = ClusterFileSelection.Option("-f");
        var archive = new Argument<string?>("ARCHIVE")
        {
            Description = "The file to create. Default: ballast-support-TIME.tar.gz.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var size = new Option<int>("--max-size")
        {
            Description = "The limit of the content before compression. Logs lose their oldest lines.",
            DefaultValueFactory = _ => 100,
            HelpName = "MIB",
        };
        command.Arguments.Add(archive);
        command.Options.Add(size);
        command.Options.Add(file);
        command.OnRun(
            (result, cancel) =>
                RunAsync(result, bundle =>
                    bundle.GatherAsync(
                        [.. scope.HostsHere(result).Select(host => SupportHost.Here(host.Name, host.Paths, Environment.ProcessPath!))],
                        cancel
                    )
                )
        );
        return command.WithFile(
            result => result.GetValue(file),
            (machines, result, cancel) => RunAsync(result, bundle => bundle.GatherAsync(machines, result.GetValue(file)!, cancel))
        );

        async Task<int> RunAsync(ParseResult result, Func<SupportBundle, Task> gather)
        {
            var path = result.GetValue(archive) ?? $"ballast-support-{time.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}.tar.gz";
            if (path is "" or ['-', ..] || Path.Exists(path))
                throw new ClusterException($"\"{path}\" is not the name of a new file", 2)
                {
                    Hint = "ballast support -f cluster.yaml support.tar.gz",
                };
            if (result.GetValue(size) is < 1 or > MostMebibytes)
                throw new ClusterException($"{size.Name} must be from 1 to {MostMebibytes} MiB", 2);
            var bundle = new SupportBundle((long)result.GetValue(size) << 20, new ConsoleSteps(time), time);
            await gather(bundle);
            bundle.Write(path);
            Console.WriteLine(
                $"Wrote {path}, {(new FileInfo(path).Length >> 10) + 1} KiB. It has names and addresses: read it before you send it."
            );
            return ClusterFileSelection.LeftOut(bundle.Problems) == 0 ? 0 : 3;
        }
    }
}
