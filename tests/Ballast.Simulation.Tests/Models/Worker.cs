using Ballast.Client;
using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.Kubelet.Fencing;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Volumes;
using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Simulation.Tests.Models;

/// <summary>A node whose kubelet has the real loops of its Lease and of fencing. Its containers and its watchdog are modelled.</summary>
internal sealed class Worker : IWatchdog
{
    public const string Service = "kubelet";

    private readonly Func<Process, Channel> _connect;

    /// <summary>The uids of the pods that it has stopped for good. A kubelet knows them from their containers.</summary>
    private readonly HashSet<string> _failed = [];

    private (TimeSpan Timeout, double At)? _watchdog;

    public Worker(Host host, Func<Process, Channel> connect)
    {
        (Host, _connect) = (host, connect);
        host.AddService(Service, Start);
        host.LostPower += () =>
        {
            Running.Clear();
            _watchdog = null;
            if (Directory.Exists(Folder))
                Directory.Delete(Folder, recursive: true);
        };
    }

    public Host Host { get; }

    /// <summary>The uids of the pods whose containers run. They outlive the kubelet.</summary>
    public List<string> Running { get; } = [];

    /// <summary>False for the sabotage.</summary>
    public bool HasWatchdog { get; init; } = true;

    /// <summary>Until then no container can be stopped.</summary>
    public double RuntimeHangsUntil { get; set; }

    public string Folder => Path.Combine(Host.World.Folder, Host.Name);

    public event Action? StartedPod;

    public static V1NodeStatus ReadyStatusOf(Host host) =>
        new()
        {
            Conditions = [new() { Type = "Ready", Status = "True" }],
            Addresses = [new() { Type = "InternalIP", Address = $"{host.Address}" }],
            DaemonEndpoints = new() { KubeletEndpoint = new() { Port = 10250 } },
        };

    public Task PrepareAsync(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>It runs on while the machine is frozen, as a hypervisor's does.</summary>
    public void Set(TimeSpan timeout)
    {
        var set = _watchdog = (timeout, Host.World.Now);
        Host.World.After(timeout.TotalSeconds / Host.Rate, () =>
        {
            if (!HasWatchdog || _watchdog != set)
                return;
            Host.World.Moved($"the watchdog resets {Host}");
            Host.PowerOff(Host.World.Between(5, 20));
        });
    }

    public void Stop() => _watchdog = null;

    public void Dispose() { }

    private void Start(Process process)
    {
        var (api, log, never) = (ApiTransport.ClientOf(process, _connect(process)), process.Log, CancellationToken.None);
        var (node, fence) = (new OwnNode(api, Host.Name, process, log), new NodeFence(this, process, log));
        var lease = new NodeLease(
            api,
            Host.Name,
            TimeSpan.FromSeconds(40),
            () => node.Current,
            process,
            process.Logs.CreateLogger<NodeLease>()
        );
        var pods = new Pods(this, process, api, fence);
        var guard = new FenceGuard(fence, pods, new KubeletsModel(process), lease.Hurry, process, log);
        var promises = new PromiseWriter(node, fence, guard, pods, new TracedEvents(process), process, log);
        lease.WasRenewed += sent => fence.Update(self => self.Renewed(sent));
        process.Listener = new PermitGrants(process);
        // Linux starts the timeout over when the device is closed.
        process.Ended += () => Set(_watchdog?.Timeout);
        Task[] loops =
        [
            node.Informer.RunAsync(never),
            lease.RunAsync(never),
            guard.RunAsync(never),
            promises.RunAsync(never),
            pods.RunAsync(),
        ];
        process.RunMain(Task.WhenAny([.. loops, ReportAsync(process, node, pods)]).Unwrap());
    }

    private void Set(TimeSpan? timeout)
    {
        if (timeout is { } running && Host.IsOn)
            Set(running);
    }

    /// <summary>Says that the node is ready, and has the pods replaced that have failed.</summary>
    private async Task ReportAsync(Process process, OwnNode node, Pods pods)
    {
        for (; ; await process.DelayAsync(2))
        {
            try
            {
                if (node.Current is { } own && own.Status.Conditions.First(condition => condition.Type == "Ready").Status != "True")
                    await node.PatchAsync(new V1Node { Status = ReadyStatusOf(Host) }, CancellationToken.None, "status");
                await pods.DeleteFailedAsync();
            }
            catch (Exception failure) when (failure is HttpRequestException or HttpOperationException)
            {
                // The next round tries again.
            }
        }
    }

    private sealed class Pods(Worker worker, Process process, ApiClient api, NodeFence fence) : IFencedPods
    {
        private readonly Informer<V1Pod> _bound = new(
            api.Resources<V1Pod>(),
            new(null, FieldSelector: $"spec.nodeName={worker.Host}"),
            process,
            process.Log
        );

        public IReadOnlyList<string>? OptedIn => _bound.HasSynced ? [.. Bound.Except(worker._failed)] : null;

        private IEnumerable<string> Bound => _bound.Store.List().Select(pod => pod.Uid());

        private bool CanStop => process.World.Now >= worker.RuntimeHangsUntil;

        public Task RunAsync()
        {
            _bound.AddHandler(added: pod => _ = process.ObserveAsync(StartAsync(pod)));
            process.Every(1, () => worker.Running.RemoveAll(pod => CanStop && _bound.HasSynced && !Bound.Contains(pod)));
            return _bound.RunAsync(CancellationToken.None);
        }

        public async Task DeleteFailedAsync()
        {
            foreach (var pod in _bound.Store.List().Where(pod => worker._failed.Contains(pod.Uid()) && AreStopped([pod.Uid()])))
                await api.Resources<V1Pod>().DeleteIfExistsAsync("default", pod.Name(), CancellationToken.None);
        }

        public bool AreStopped(IReadOnlyList<string> pods) => !worker.Running.Exists(pods.Contains);

        public async Task StopAsync(IReadOnlyList<string> pods, CancellationToken cancel)
        {
            if (!AreStopped(pods))
                process.World.Moved($"{process} stops its pods");
            worker._failed.UnionWith(pods);
            do await process.DelayAsync(0.1, cancel);
            while (!CanStop);
            worker.Running.RemoveAll(pods.Contains);
        }

        private async Task StartAsync(V1Pod pod)
        {
            await fence.PassAsync(pod.Uid(), CancellationToken.None);
            if (worker._failed.Contains(pod.Uid()) || worker.Running.Contains(pod.Uid()) || !Bound.Contains(pod.Uid()))
                return;
            process.World.Trace.Add($"{process}", $"starts {pod.Name()}");
            worker.Running.Add(pod.Uid());
            worker.StartedPod?.Invoke();
        }
    }
}
