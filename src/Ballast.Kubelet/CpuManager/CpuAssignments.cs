using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Ballast.Client.Events;
using Ballast.Kubelet.Allocations;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using k8s.Models;

namespace Ballast.Kubelet.CpuManager;

/// <summary>
/// The static CPU manager: gives the containers of Guaranteed pods whole CPUs for themselves, and keeps all others on the remaining ones.
/// </summary>
internal sealed class CpuAssignments : IResourceManager
{
    private readonly StaticCpuPolicy _policy;
    private readonly CriRuntime _runtime;
    private readonly PodEnvironment _environment;
    private readonly ILogger _logger;
    private readonly string _path;
    private readonly KeyedLock _reconciling = new();
    private readonly Lock _lock = new(); // Guards the checkpoint, and changes of the field below.
    private volatile ImmutableDictionary<(string Pod, string Container), int[]> _assigned;
    private Dictionary<string, string> _applied = []; // By container id. Guarded by _reconciling.

    /// <summary>Upstream's <c>cpu_manager_state</c>, in version 2. Upstream takes the checksum 0 for none.</summary>
    internal sealed record Checkpoint(
        [property: JsonPropertyName("policyName")] string Policy,
        [property: JsonPropertyName("defaultCpuSet")] string Shared,
        [property: JsonPropertyName("entries")] Dictionary<string, Dictionary<string, string>>? Entries = null,
        [property: JsonPropertyName("checksum")] long Checksum = 0
    );

    public CpuAssignments(StaticCpuPolicy policy, CriRuntime runtime, PodEnvironment environment)
    {
        _policy = policy;
        _runtime = runtime;
        _environment = environment;
        _logger = environment.Logs.CreateLogger<CpuAssignments>();
        _path = Path.Combine(environment.Folders.Root, "cpu_manager_state");
        _assigned = CheckpointFile.Read(_path, (Checkpoint file) => StillValid(file), _logger)
            ?? ImmutableDictionary<(string, string), int[]>.Empty;
    }

    public IReadOnlyCollection<string> Pods => [.. _assigned.Keys.Select(key => key.Pod).Distinct()];

    /// <summary>The CPUs that containers can get for themselves.</summary>
    public IEnumerable<int> Allocatable => _policy.Topology.Ids.Except(_policy.Reserved);

    /// <summary>Empty if the container runs on the shared CPUs.</summary>
    public IReadOnlyList<int> Of(string podUid, string container) => _assigned.GetValueOrDefault((podUid, container), []);

    public async Task<PodFailure?> AllocateAsync(V1Pod pod, CancellationToken cancel)
    {
        try
        {
            if (Assign(pod))
                await ReconcileAsync(cancel); // The others make room before it starts.
            return null;
        }
        catch (AllocationException e)
        {
            return e.Failure;
        }
        catch (RuntimeException e)
        {
            _environment.Events.Record(pod, null, EventType.Warning, "FailedAllocateCPUs", e.Message);
            throw;
        }
    }

    public async Task<ContainerEdits> EditAsync(V1Pod pod, V1Container container, ContainerEdits edits, CancellationToken cancel)
    {
        // Its sandbox may be older than the policy.
        if (await AllocateAsync(pod, cancel) is { } failure)
            throw new RuntimeException(failure.Message);
        return edits with { Cpus = CpusOf(pod.Uid(), container.Name) };
    }

    public async Task ReleaseAsync(string podUid, CancellationToken cancel)
    {
        if (!Pods.Contains(podUid))
            return;
        lock (_lock)
            Save(_assigned.RemoveRange(_assigned.Keys.Where(key => key.Pod == podUid)));
        await ReconcileAsync(cancel);
    }

    /// <summary>As upstream, a container's own CPUs cannot change while it runs. Null if the resize leaves them alone.</summary>
    public WaitingReason? RefuseResize(V1Pod pod)
    {
        var reported = PodResize.AsReported(pod);
        var isChanged = pod
            .PermanentContainers.Zip(reported.PermanentContainers)
            .Any(c =>
                StaticCpuPolicy.CountFor(pod, c.First)
                != (Of(pod.Uid(), c.First.Name).Count is > 0 and var own ? own : StaticCpuPolicy.CountFor(reported, c.Second))
            );
        return isChanged ? new("Infeasible", "Resize is infeasible for Guaranteed Pods alongside CPU Manager policy \"static\"") : null;
    }

    /// <summary>Catches the containers that were being created while the shared CPUs changed, and those of the last kubelet.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        await _runtime.ReadyAsync(cancel);
        using var timer = new PeriodicTimer(_policy.ReconcilePeriod, _environment.Time);
        do await ReconcileAsync(cancel);
        while (await timer.WaitForNextTickAsync(cancel));
    }

    /// <returns>False if it had all that it asks for.</returns>
    private bool Assign(V1Pod pod)
    {
        lock (_lock)
        {
            var assigned = _assigned;
            HashSet<int> reusable = []; // Init containers are done with them when the next container starts.
            foreach (var container in pod.PermanentContainers.Where(c => StaticCpuPolicy.CountFor(pod, c) > 0))
            {
                if (!assigned.TryGetValue((pod.Uid(), container.Name), out var cpus))
                    assigned = assigned.Add(
                        (pod.Uid(), container.Name),
                        cpus = Take(StaticCpuPolicy.CountFor(pod, container), reusable, assigned)
                    );
                if (pod.IsInit(container) && !container.IsSidecar)
                    reusable.UnionWith(cpus);
                else
                    reusable.ExceptWith(cpus);
            }
            if (assigned == _assigned)
                return false;
            Save(assigned);
            return true;
        }
    }

    private int[] Take(int count, HashSet<int> reusable, ImmutableDictionary<(string Pod, string Container), int[]> assigned)
    {
        if (_policy.WholeCoresOnly && _policy.Topology.ThreadsPerCore is var threads && count % threads != 0)
            throw new AllocationException(
                $"SMT Alignment Error: requested {count} cpus not multiple cpus per core = {threads}",
                "SMTAlignmentError"
            );
        var reused = _policy.Topology.Take(reusable, Math.Min(count, reusable.Count));
        var needed = count - reused.Count;
        if (Free(assigned.Values) is var free && free.Count >= needed)
            return [.. reused, .. _policy.Topology.Take(free, needed)];
        // The scheduler gives a pod's CPUs away as soon as it has ended, or was deleted by force.
        var soon = Free(assigned.Where(a => _environment.Admission?.Has(a.Key.Pod) != false).Select(a => a.Value)).Count;
        throw soon >= needed
            ? new RuntimeException("pods that are ending still have the CPUs")
            : new AllocationException($"not enough cpus available to satisfy request: requested={needed}, available={soon}");
    }

    private List<int> Free(IEnumerable<int[]> held)
    {
        var free = Allocatable.Except(held.SelectMany(cpus => cpus));
        return [.. _policy.WholeCoresOnly ? _policy.Topology.InWholeCores(free) : free];
    }

    /// <summary>With a strict reservation none may be left. That would read as all CPUs, so the reserved ones are used then.</summary>
    private string Shared(IEnumerable<int[]> held) =>
        (_policy.IsReservationStrict ? Allocatable : _policy.Topology.Ids).Except(held.SelectMany(cpus => cpus)).ToList()
            is { Count: > 0 } left
            ? CpuSet.Format(left)
            : CpuSet.Format(_policy.Reserved);

    private string CpusOf(string podUid, string container) =>
        Of(podUid, container) is { Count: > 0 } own ? CpuSet.Format(own) : Shared(_assigned.Values);

    private async Task ReconcileAsync(CancellationToken cancel)
    {
        using var locked = await _reconciling.EnterAsync("", cancel);
        var pods = _runtime.ListPodSandboxes().Select(sandbox => sandbox.Config.Uid).Distinct();
        Dictionary<string, string> applied = [];
        foreach (var container in pods.SelectMany(_runtime.ListContainers).Where(c => c.State == ContainerState.Running))
        {
            var cpus = CpusOf(container.PodUid, container.Config.Name);
            try
            {
                if (_applied.GetValueOrDefault(container.Id) != cpus)
                    await _runtime.PinAsync(container.Id, cpus, cancel);
                applied[container.Id] = cpus;
            }
            catch (RuntimeException e)
            {
                _logger.LogWarning("Cannot move container {Id} to the CPUs {Cpus}, will retry: {Error}", container.Id, cpus, e.Message);
            }
        }
        _applied = applied;
    }

    /// <summary>CPUs may have gone offline or been reserved since. Such a container gets others when it next starts.</summary>
    private ImmutableDictionary<(string Pod, string Container), int[]> StillValid(Checkpoint file) =>
        (
            from pod in file.Entries ?? []
            from container in pod.Value
            let cpus = CpuSet.Parse(container.Value)
            where cpus.Length > 0 && !cpus.Except(Allocatable).Any()
            select KeyValuePair.Create((pod.Key, container.Key), cpus)
        ).ToImmutableDictionary();

    private void Save(ImmutableDictionary<(string Pod, string Container), int[]> assigned)
    {
        var entries = assigned
            .GroupBy(a => a.Key.Pod)
            .ToDictionary(pod => pod.Key, pod => pod.ToDictionary(a => a.Key.Container, a => CpuSet.Format(a.Value)));
        CheckpointFile.Write(_path, new Checkpoint("static", Shared(assigned.Values), entries));
        _assigned = assigned;
    }
}
