using System.Collections.Concurrent;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>The runtime's sandboxes and containers, as they were last read: after a call, or by a relist. Thread-safe.</summary>
internal sealed class CriCache(CriConnection connection, CriSettings settings)
{
    private readonly ConcurrentDictionary<string, PodSandbox> _sandboxes = new();
    private readonly ConcurrentDictionary<string, Container> _containers = new();

    public IEnumerable<PodSandbox> Sandboxes => _sandboxes.Values;

    public IEnumerable<Container> Containers => _containers.Values;

    public PodSandbox? FindSandbox(string id) => _sandboxes.GetValueOrDefault(id);

    public Container? FindContainer(string id) => _containers.GetValueOrDefault(id);

    /// <returns>Null if it was not known.</returns>
    public PodSandbox? RemoveSandbox(string id) => _sandboxes.TryRemove(id, out var sandbox) ? sandbox : null;

    /// <returns>Null if it was not known.</returns>
    public Container? RemoveContainer(string id) => _containers.TryRemove(id, out var container) ? container : null;

    public async Task<PodSandbox?> ReadSandboxAsync(string id, CancellationToken cancel)
    {
        Wire.PodSandboxStatus status;
        try
        {
            status = (
                await connection.Runtime.PodSandboxStatusAsync(new() { PodSandboxId = id }, cancellationToken: cancel).Answer(cancel)
            ).Status;
        }
        catch (RuntimeException e) when (e.IsNotFound)
        {
            _sandboxes.TryRemove(id, out _);
            return null;
        }
        var sandbox = CriStatuses.SandboxOf(id, status, settings);
        // Two may read at once. A sandbox that has ended stays so, whoever writes last.
        return _sandboxes.AddOrUpdate(id, sandbox, (_, known) => known.Ready ? sandbox : known);
    }

    public Task ReadContainerAsync(string id, CancellationToken cancel) =>
        _containers.TryGetValue(id, out var known) ? ReadContainerAsync(id, known.SandboxId, cancel) : Task.CompletedTask;

    public async Task ReadContainerAsync(string id, string sandboxId, CancellationToken cancel)
    {
        Wire.ContainerStatus status;
        try
        {
            status = (
                await connection.Runtime.ContainerStatusAsync(new() { ContainerId = id }, cancellationToken: cancel).Answer(cancel)
            ).Status;
        }
        catch (RuntimeException e) when (e.IsNotFound)
        {
            _containers.TryRemove(id, out _);
            return;
        }
        var container = CriStatuses.ContainerOf(status, sandboxId);
        // As above: created, running, exited, and never back.
        _containers.AddOrUpdate(id, container, (_, known) => known.State <= container.State ? container : known);
    }

    public IEnumerable<Container> InSandbox(string sandboxId) => _containers.Values.Where(c => c.SandboxId == sandboxId);

    public string LogDirectoryOf(string sandboxId) =>
        _sandboxes.TryGetValue(sandboxId, out var sandbox)
            ? sandbox.Config.LogDirectory
            : throw new RuntimeException($"there is no sandbox {sandboxId}");

    public CriLogFile LogOf(Container container) =>
        new(Path.Combine(LogDirectoryOf(container.SandboxId), CriContainers.LogPath(container.Config.Name, container.Config.Attempt)));

    public IEnumerable<(string ContainerId, CriLogFile Log)> RunningLogs() =>
        _containers
            .Values.Where(c => c.State == ContainerState.Running && _sandboxes.ContainsKey(c.SandboxId))
            .Select(c => (c.Id, LogOf(c)));
}
