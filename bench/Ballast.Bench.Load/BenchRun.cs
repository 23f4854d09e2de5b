using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load;

/// <summary>Runs the requested workloads in turn, continuing after a failure.</summary>
internal static class BenchRun
{
    /// <summary>Against a server that is up.</summary>
    public static async Task<IReadOnlyList<Result>> AgainstAsync(
        ApiTarget target,
        ServerProcesses processes,
        IReadOnlyList<IWorkload> workloads,
        BenchOptions options,
        CancellationToken cancel
    )
    {
        await using var bench = new Bench(target, processes, options);
        return await RunAsync(workloads, bench, cancel);
    }

    /// <summary>Against a server of its own.</summary>
    public static async Task<IReadOnlyList<Result>> StandaloneAsync(
        string program,
        string? kubeApiServer,
        IReadOnlyList<IWorkload> workloads,
        BenchOptions options,
        CancellationToken cancel
    )
    {
        await using var server = await StandaloneServer.StartAsync(program, kubeApiServer, [], etcdTls: true, cancel);
        if (workloads.Any(w => w is DeploymentWorkload))
        {
            server.StartControllerManager();
            server.StartScheduler();
        }
        var target = ApiTarget.FromKubeconfig(server.Kubeconfig, null);
        await using var bench = new Bench(target, ServerProcesses.Find(server.Kubeconfig, target.Server), options) { IsThrowaway = true };
        var results = await RunAsync(workloads, bench, cancel);
        return options.Includes(Works.Start) ? [new Result(Works.Start, server.StartFigures, null), .. results] : results;
    }

    private static async Task<IReadOnlyList<Result>> RunAsync(IReadOnlyList<IWorkload> workloads, Bench bench, CancellationToken cancel)
    {
        var results = new List<Result>();
        foreach (var workload in workloads)
            results.Add(await RunAsync(workload, bench, cancel));
        return results;
    }

    private static async Task<Result> RunAsync(IWorkload workload, Bench bench, CancellationToken cancel)
    {
        await Console.Error.WriteLineAsync(workload.Work.Title);
        try
        {
            return new(workload.Work, await workload.RunAsync(bench, cancel), null);
        }
        catch (Exception failure) when (failure is ApiException or WorkloadException or HttpRequestException or IOException)
        {
            return new(workload.Work, null, failure.InnerException is { } cause ? $"{failure.Message} {cause.Message}" : failure.Message);
        }
    }
}
