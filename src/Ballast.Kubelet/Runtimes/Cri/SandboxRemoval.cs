using System.Collections.Concurrent;
using Ballast.ComponentBase.Commands;
using Microsoft.Extensions.Logging.Abstractions;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>Stops and removes every pod of a runtime, for <c>ballast reset</c>. A running kubelet would make them anew.</summary>
public sealed class SandboxRemoval
{
    private const int GraceSeconds = 10;
    private const int AtOnce = 8;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    private readonly Wire.RuntimeService.RuntimeServiceClient _runtime;
    private readonly string _cniResults;
    private readonly ConcurrentDictionary<string, string> _failures = []; // The last of each sandbox, by its id.

    private SandboxRemoval(CriConnection connection, string cniResults) => (_runtime, _cniResults) = (connection.Runtime, cniResults);

    private static DateTime Deadline => TimeProvider.System.GetUtcNow().UtcDateTime + CallTimeout;

    /// <param name="socket">The path of the CRI socket.</param>
    /// <returns>A sentence for each pod that has stopped, but could not be removed.</returns>
    /// <exception cref="UsageException">The runtime does not answer, or a container may still run.</exception>
    public static Task<IReadOnlyList<string>> RunAsync(string socket, CancellationToken cancel) =>
        RunAsync(socket, CniResults.Folder, cancel);

    internal static async Task<IReadOnlyList<string>> RunAsync(string socket, string cniResults, CancellationToken cancel)
    {
        if (!File.Exists(socket))
            throw new UsageException("the container runtime does not run: its socket is missing");
        using var connection = new CriConnection(socket);
        try
        {
            return await new SandboxRemoval(connection, cniResults).RemoveAllAsync(cancel);
        }
        catch (RuntimeException failed)
        {
            throw new UsageException(failed.Message);
        }
    }

    private async Task<IReadOnlyList<string>> RemoveAllAsync(CancellationToken cancel)
    {
        var sandboxes = (await _runtime.ListPodSandboxAsync(new(), null, Deadline, cancel).Answer(cancel)).Items;
        var onHostNetwork = await OnHostNetworkAsync(sandboxes, cancel);
        // A CNI plugin may need its agent, a pod on the host's network, to release the others.
        await RemoveAsync([.. sandboxes.Except(onHostNetwork)], cancel);
        await RemoveAsync(onHostNetwork, cancel);
        return await MayRunAsync(cancel) is [var left, ..]
            ? throw new UsageException(_failures.GetValueOrDefault(left.PodSandboxId, $"the container {left.Id} has not stopped"))
            : [.. _failures.Values.Order(StringComparer.Ordinal)];
    }

    private async Task<List<Wire.PodSandbox>> OnHostNetworkAsync(IEnumerable<Wire.PodSandbox> sandboxes, CancellationToken cancel)
    {
        List<Wire.PodSandbox> found = [];
        foreach (var sandbox in sandboxes)
            await TryAsync(sandbox, async () =>
            {
                var answer = await _runtime
                    .PodSandboxStatusAsync(new() { PodSandboxId = sandbox.Id }, null, Deadline, cancel)
                    .Answer(cancel);
                if (answer.Status.Linux?.Namespaces?.Options?.Network == Wire.NamespaceMode.Node)
                    found.Add(sandbox);
            });
        return found;
    }

    private async Task<List<Wire.Container>> MayRunAsync(CancellationToken cancel) =>
        [
            .. (await _runtime.ListContainersAsync(new(), null, Deadline, cancel).Answer(cancel)).Containers.Where(container =>
                container.State is Wire.ContainerState.ContainerRunning or Wire.ContainerState.ContainerUnknown
            ),
        ];

    private async Task RemoveAsync(List<Wire.PodSandbox> sandboxes, CancellationToken cancel)
    {
        // Stopping a sandbox kills its containers at once, so they get their SIGTERM before.
        await Task.WhenAll(
            from container in await MayRunAsync(cancel)
            join sandbox in sandboxes on container.PodSandboxId equals sandbox.Id
            let request = new Wire.StopContainerRequest { ContainerId = container.Id, Timeout = GraceSeconds }
            select TryAsync(sandbox, () => _runtime.StopContainerAsync(request, null, Deadline, cancel).Answer(cancel))
        );
        await Parallel.ForEachAsync(
            sandboxes,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancel },
            (sandbox, _) => new(TryAsync(sandbox, () => RemoveAsync(sandbox.Id, cancel)))
        );
    }

    private async Task RemoveAsync(string id, CancellationToken cancel)
    {
        var request = new Wire.PodSandboxRequest { PodSandboxId = id };
        await CniResults.StopSandboxAsync(
            _cniResults,
            id,
            () => _runtime.StopPodSandboxAsync(request, null, Deadline, cancel).Answer(cancel),
            NullLogger.Instance
        );
        await _runtime.RemovePodSandboxAsync(request, null, Deadline, cancel).Answer(cancel);
        _failures.TryRemove(id, out _);
    }

    /// <summary>One pod's failure does not keep the others running.</summary>
    private async Task TryAsync(Wire.PodSandbox sandbox, Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (RuntimeException gone) when (gone.IsNotFound)
        {
            // Somebody else has removed it.
        }
        catch (RuntimeException failed)
        {
            _failures[sandbox.Id] = $"the pod {sandbox.Metadata?.Namespace}/{sandbox.Metadata?.Name}: {failed.Message}";
        }
    }
}
