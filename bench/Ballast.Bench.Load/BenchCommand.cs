using System.CommandLine;
using System.Runtime.InteropServices;
using Ballast.Admin;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Suites;
using Ballast.Bench.Load.Workloads;
using Ballast.Laboratory.Clusters;

namespace Ballast.Bench.Load;

/// <summary><c>ballast bench</c>.</summary>
internal static class BenchCommand
{
    // There are many more cases to go through, and each is measured three times.
    private const int ShortSeconds = 3;

    public static RootCommand Create()
    {
        var defaults = new BenchOptions();
        var standalone = new Option<bool>("--standalone") { Description = "Start one API server and one etcd for the run, and end them." };
        var cluster = new Option<bool>("--cluster")
        {
            Description =
                "Also measure what needs controllers: `up` itself, a large Deployment, pods on thousands of nodes, and a scheduler that is killed.",
        };
        var kubeconfig = new Option<string?>("--kubeconfig")
        {
            Description = "The API to measure; else $KUBECONFIG, else the cluster that `ballast up` made.",
            HelpName = "FILE",
        };
        var server = new Option<string?>("--server") { Description = "Its address, in place of the kubeconfig's.", HelpName = "URL" };
        var name = new Option<string>("--name")
        {
            Description = "The `up` cluster's name.",
            DefaultValueFactory = _ => "ballast",
            HelpName = "NAME",
        };
        var dataDirectory = new Option<string>("--data-dir")
        {
            Description = "The folder that clusters are kept in.",
            DefaultValueFactory = _ => ClusterDirectory.DefaultDataDirectory,
            HelpName = "DIR",
        };
        var pids = new Option<int[]>("--pid")
        {
            Description = "The API server's process, where it is not found by itself.",
            HelpName = "PID",
        };
        var clients = Number("--clients", defaults.Clients, "Requests under way at once.");
        var connections = Number("--connections", defaults.Connections, "HTTP/2 connections that the clients share.");
        var objects = Number("--objects", defaults.Objects, "ConfigMaps of 1 KB in the namespace.");
        var watchers = Number("--watchers", defaults.Watchers, "Watchers of the namespace.");
        var writes = Number("--watched-writes", defaults.WatchedWrites, "Writes a second while they watch; 0 for as many as there can be.");
        var nodes = Number("--nodes", defaults.Nodes, "Scales live-nodes and the scheduling cases; the goals are for 5,000.");
        var crds = Number("--crds", defaults.Crds, "Large CRDs of the case crds; the goals are for 500.");
        var pods = Number("--pods", defaults.Pods, "Pods started at once on a node of the run's own; the goal is for 100.");
        var seconds = Number(
            "--seconds",
            (int)defaults.Duration.TotalSeconds,
            $"How long each kind of request is measured; {ShortSeconds} with a folder as --reference."
        );
        var rest = Number(
            "--rest-seconds",
            (int)defaults.Rest.TotalSeconds,
            "How long idle components are left alone; the last third is measured."
        );
        var phase = Number("--phase-seconds", (int)defaults.Phase.TotalSeconds, "How long each phase of live-nodes is measured.");
        var growth = new Option<bool>("--growth")
        {
            Description = "Measure ours once more, at ten times the size or a tenth of it. Needs servers of the run's own.",
        };
        var page = new Option<string?>("--page")
        {
            Description =
                "Write the results into the marked tables of this Markdown page. Needs a folder as --reference, and the default load.",
            HelpName = "FILE",
        };
        var only = new Option<string[]>("--only")
        {
            Description = $"Some of {string.Join(", ", Works.Cases)}; comma separated.",
            HelpName = "WORK",
            DefaultValueFactory = _ => [],
        };
        var output = new Option<string>("-o", "--output") { Description = "table or json.", DefaultValueFactory = _ => "table" };
        output.AcceptOnlyFromAmong("table", "json");
        var reference = new Option<string?>("--reference")
        {
            Description =
                "A folder with upstream's programs: measure everything beside them, on servers of the run's own, in about 15 minutes. "
                + "Or its kube-apiserver alone, with --standalone or --only test-cluster. Example: ./ballast bench --reference /opt/kubernetes/bin --only crds",
            HelpName = "PATH",
        };
        var program = new Option<string>("--program") { Hidden = true, DefaultValueFactory = _ => "ballast" };
        var startTime = new Option<string>("--start-time") { Hidden = true, DefaultValueFactory = _ => "StartTime" };
        only.Validators.Add(result =>
        {
            var keys = Keys(result.GetValueOrDefault<string[]>() ?? []).ToList();
            if (keys.Count == 0 && !result.Implicit)
                result.AddError($"--only is empty: choose from {string.Join(", ", Works.Cases)}");
            foreach (var unknown in keys.Except(Works.Cases))
                result.AddError(
                    Works.CaseOf(unknown) is { } whole
                        ? $"--only {unknown}: that is measured by --only {whole}"
                        : $"--only {unknown}: no such work; there is {string.Join(", ", Works.Cases)}"
                );
        });

        var command = new RootCommand("Measure a Kubernetes API: rate, latency, and what it costs the server.");
        foreach (
            var option in new Option[]
            {
                standalone,
                cluster,
                kubeconfig,
                server,
                name,
                dataDirectory,
                pids,
                clients,
                connections,
                objects,
                watchers,
                writes,
                nodes,
                crds,
                pods,
                seconds,
                rest,
                phase,
                growth,
                page,
                only,
                output,
                reference,
                program,
                startTime,
            }
        )
            command.Options.Add(option);
        command.SetAction((result, _) => GuardedAsync(cancel => RunAsync(result, cancel)));
        return command;

        async Task<int> RunAsync(ParseResult given, CancellationToken cancel)
        {
            var programs = new Programs(given.GetValue(program)!, given.GetValue(reference));
            programs.Check();
            var options = OptionsOf(given, programs);
            if (options.Only.Contains(Works.TestCluster.Key))
            {
                return options.Only.Count == 1 && programs.Reference is not null
                    ? Print(given, await TestClusterRun.RunAsync(given.GetValue(startTime)!, programs, cancel))
                    : throw new WorkloadException("--only test-cluster runs alone, and needs --reference");
            }
            var (run, results) = (new BenchRun(programs, options), new Results());
            var suites = SuitesOf(given, run, programs, options);
            try
            {
                await run.RunAsync(suites, results, PageOf(given, programs), cancel);
            }
            catch (OperationCanceledException) when (results.Rows().Count > 0)
            {
                Print(given, results.Rows());
                throw;
            }
            return Print(given, results.Rows());
        }

        BenchOptions OptionsOf(ParseResult given, Programs programs)
        {
            var comparesAll = programs.IsFolder && !given.GetValue(standalone) && given.GetValue(only)!.Length == 0;
            return new()
            {
                Clients = given.GetValue(clients),
                Connections = Math.Min(given.GetValue(connections), given.GetValue(clients)),
                Objects = given.GetValue(objects),
                Watchers = given.GetValue(watchers),
                WatchedWrites = given.GetValue(writes),
                Nodes = given.GetValue(nodes),
                Pods = given.GetValue(pods),
                Crds = given.GetValue(crds),
                Duration = TimeSpan.FromSeconds(programs.IsFolder && !IsGiven(given, seconds) ? ShortSeconds : given.GetValue(seconds)),
                Rest = TimeSpan.FromSeconds(given.GetValue(rest)),
                Phase = TimeSpan.FromSeconds(given.GetValue(phase)),
                Only = [.. Keys(given.GetValue(only)!)],
                NeedsControllers = given.GetValue(cluster),
                ComparesAll = comparesAll,
                MeasuresGrowth = comparesAll || given.GetValue(growth),
            };
        }

        List<Suite> SuitesOf(ParseResult given, BenchRun run, Programs programs, BenchOptions options)
        {
            var directory = new ClusterDirectory(given.GetValue(dataDirectory)!, given.GetValue(name)!);
            var isStandalone = given.GetValue(standalone) || programs.IsFolder;
            if (programs.IsFolder && (IsGiven(given, kubeconfig) || IsGiven(given, server)))
                throw new WorkloadException(
                    "with a folder as --reference the run starts its own servers, so it takes no --kubeconfig or --server"
                );
            if (isStandalone && Array.Find<Option>([kubeconfig, server, pids], option => IsGiven(given, option)) is { } unused)
                Console.Error.WriteLine($"! {unused.Name} has no effect: this run starts its own servers");
            List<Suite> suites = [.. isStandalone ? run.Standalone() : run.Against(directory, Connect)];
            if (options.Only.Except(suites.SelectMany(s => s.Works).Select(w => w.Case)).FirstOrDefault() is { } left)
                throw new WorkloadException(
                    left == Works.Start.Key
                        ? "--only start needs --standalone"
                        : $"--only {left} needs {(isStandalone ? "a running cluster" : "--cluster")}"
                );
            return suites;

            Suite Connect(IReadOnlyList<IWorkload> workloads)
            {
                if (programs.Reference is not null || options.MeasuresGrowth)
                    throw new WorkloadException(
                        options.MeasuresGrowth
                            ? "--growth needs --standalone, or a folder as --reference"
                            : "--reference needs --standalone, unless it is a folder"
                    );
                var file = given.GetValue(kubeconfig) ?? FromEnvironment() ?? directory.AdminKubeconfig(directory.Load());
                var target = ApiTarget.FromKubeconfig(file, given.GetValue(server));
                var processes = given.GetValue(pids) is { Length: > 0 } ids
                    ? new ServerProcesses(ids)
                    : ServerProcesses.Find(file, target.Server);
                var isOfUp = directory.Exists && Path.GetFullPath(file).StartsWith(directory.Path + "/", StringComparison.Ordinal);
                return new RunningClusterSuite(target, processes, workloads, isOfUp ? directory : null);
            }
        }

        Page? PageOf(ParseResult given, Programs programs)
        {
            if (given.GetValue(page) is not { } file)
                return null;
            if (!programs.IsFolder)
                throw new WorkloadException("--page needs a folder with upstream's programs as --reference");
            if (Keys(given.GetValue(only)!).Contains("memory"))
                Console.Error.WriteLine("! the page describes the memory after all requests: --standalone measures that");
            if (Array.Find<Option>([seconds, rest, phase, cluster], option => IsGiven(given, option)) is { } method)
                Console.Error.WriteLine($"! the page describes a run without {method.Name}");
            return
                Array.Find([clients, connections, objects, watchers, writes, nodes, crds, pods], size => IsGiven(given, size))
                    is { } changed
                ? throw new WorkloadException($"the page describes the default load, so --page does not go with {changed.Name}")
                : new(file);
        }

        int Print(ParseResult given, IReadOnlyList<Result> results)
        {
            if (given.GetValue(output) == "json")
                Report.WriteJson(results, Console.Out);
            else
                Report.WriteTable(results, Console.Out);
            return results.Any(r => r.Failure is not null) ? 1 : 0;
        }
    }

    private static bool IsGiven(ParseResult result, Option option) => result.GetResult(option) is { Implicit: false };

    /// <summary>With a token that fires on SIGINT, SIGTERM and SIGHUP; user errors become one-sentence messages.</summary>
    private static async Task<int> GuardedAsync(Func<CancellationToken, Task<int>> run)
    {
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Stop);
        try
        {
            return await run(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return 130;
        }
        catch (Exception mistake)
            when (mistake
                    is ClusterException
                        or WorkloadException
                        or ApiException
                        or HttpRequestException
                        or IOException
                        or UnauthorizedAccessException
                        or k8s.Exceptions.KubeConfigException
            )
        {
            await Console.Error.WriteLineAsync($"ballast bench: {mistake.Message}");
            if (mistake is ClusterException { Hint: { } hint })
                await Console.Error.WriteLineAsync($"  try: {hint}");
            return 1;
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    private static IEnumerable<string> Keys(IEnumerable<string> given) =>
        given.SelectMany(g => g.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));

    private static string? FromEnvironment() => Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 } file ? file : null;

    private static Option<int> Number(string name, int value, string help)
    {
        var option = new Option<int>(name)
        {
            Description = help,
            DefaultValueFactory = _ => value,
            HelpName = "N",
        };
        var least = name == "--watched-writes" ? 0 : 1;
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var given] && int.TryParse(given.Value, out var number) && number < least)
                result.AddError($"{name} must be at least {least}");
        });
        return option;
    }
}
