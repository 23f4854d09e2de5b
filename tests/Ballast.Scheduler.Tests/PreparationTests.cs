using System.Collections.Concurrent;
using Ballast.Client.Events;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Tests.Plugins;
using Ballast.Scheduler.Tests.Plugins.DynamicResources;
using Ballast.Scheduler.Tests.Plugins.Volumes;
using Ballast.Testing;
using Ballast.Testing.Events;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Scheduler.Tests;

/// <summary>The whole scheduler, with pods whose node has to be prepared before they are bound.</summary>
public sealed class PreparationTests : IAsyncDisposable
{
    private const string SelectedNode = "volume.kubernetes.io/selected-node";
    private const string ProvisioningFailed =
        "running PreBind plugin \"VolumeBinding\": binding volumes: provisioning failed for PVC \"c\"";

    private readonly CancellationTokenSource _stop = new();
    private readonly Cluster _cluster = new();
    private readonly EventRecorder _events;
    private readonly KubeScheduler _scheduler;
    private Task _leading = Task.CompletedTask;

    public PreparationTests()
    {
        _events = new(_cluster.Client, "default-scheduler", "", TimeProvider.System, NullLogger.Instance);
        _scheduler = new(
            new SchedulerConfiguration(),
            _cluster.Client,
            _events,
            new Random(1),
            TimeProvider.System,
            NullLoggerFactory.Instance
        );
    }

    [Fact]
    public async Task A_pod_is_bound_once_its_claim_has_the_volume_that_was_chosen_for_it()
    {
        await StartAsync();
        await _cluster.CreateAsync(Storage.Class("local"));
        await _cluster.CreateAsync(Storage.Claim("c"));
        await _cluster.CreateAsync(Storage.Pod("p", "c"));
        await ToldAsync(
            "FailedScheduling",
            "0/2 nodes are available: 2 node(s) didn't find available persistent volumes to bind. no new claims to deallocate, "
                + "preemption: 0/2 nodes are available: 2 Preemption is not helpful for scheduling."
        );

        await _cluster.CreateAsync(Storage.Volume("v", node: "b"));
        await Eventually.TrueAsync(async () => (await GetAsync<V1PersistentVolume>("v", null)).Spec.ClaimRef is not null, "v is reserved");
        Assert.Null((await GetAsync<V1Pod>("p")).Spec.NodeName);
        await ChangeClaimAsync(c =>
        {
            c.Spec.VolumeName = "v";
            c.Metadata.Annotations["pv.kubernetes.io/bind-completed"] = "yes";
        });
        await Eventually.TrueAsync(async () => (await GetAsync<V1Pod>("p")).Spec.NodeName == "b", "the pod is bound");
    }

    [Fact]
    public async Task Where_no_volume_can_be_made_the_pod_is_tried_again()
    {
        await StartAsync();
        await _cluster.CreateAsync(Storage.Class("made", "csi.example.com"));
        await _cluster.CreateAsync(Storage.Claim("c", storageClass: "made"));
        await _cluster.CreateAsync(Storage.Pod("p", "c"));
        await SelectedAsync();
        await ChangeClaimAsync(c => c.Metadata.Annotations.Remove(SelectedNode));
        await ToldAsync("FailedScheduling", ProvisioningFailed);
        await SelectedAsync();
    }

    [Fact]
    public async Task A_pod_that_waits_for_its_volume_is_nominated_and_takes_its_room_once()
    {
        await WaitOnHalfOfBAsync();
        await GetsBAsync(Make.Pod("q", "2"));
        Assert.Null((await GetAsync<V1Pod>("p")).Spec.NodeName);
    }

    [Fact]
    public async Task A_refusal_that_is_written_slowly_does_not_undo_the_nomination_that_follows_it()
    {
        var (held, released) = (new TaskCompletionSource<HttpRequestMessage>(), new TaskCompletionSource());
        var written = new ConcurrentQueue<HttpRequestMessage>();
        _cluster.Api.AfterRequest = written.Enqueue;
        _cluster.Api.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.AbsolutePath.EndsWith("/p/status", StringComparison.Ordinal) && held.TrySetResult(request))
                await released.Task.WaitAsync(cancel);
            return null;
        };
        await _cluster.CreateAsync(Storage.Class("local"));
        await _cluster.CreateAsync(Storage.Claim("c"));
        await _cluster.CreateAsync(Storage.Pod("p", "c"));
        await StartAsync();
        await Eventually.TrueAsync(() => held.Task.IsCompleted, "the refusal is sent");
        await _cluster.CreateAsync(Storage.Volume("v", node: "b"));
        // Meanwhile others are scheduled, and p would have had its turn.
        foreach (var name in (string[])["q", "r", "s"])
            await GetsBAsync(Make.Pod(name));

        released.SetResult();

        await Eventually.TrueAsync(async () => written.Contains(await held.Task), "the refusal is written");
        await Eventually.TrueAsync(async () => (await GetAsync<V1Pod>("p")).Status.NominatedNodeName == "b", "the pod is nominated");
    }

    [Fact]
    public async Task A_victim_that_waits_for_its_volume_loses_its_node_but_is_not_deleted()
    {
        await WaitOnHalfOfBAsync();
        var urgent = await GetsBAsync(Make.Pod("q", "3", priority: 10));
        await ToldAsync("Preempted", $"Preempted by pod {urgent.Metadata.Uid} on node b (in kube-scheduler memory).");
        await Eventually.TrueAsync(async () => (await GetAsync<V1Pod>("p")).Status.NominatedNodeName is null, "the nomination ends");
        var victim = await GetAsync<V1Pod>("p");
        Assert.Null(victim.Metadata.DeletionTimestamp);
        Assert.Equal("PodScheduled", Assert.Single(victim.Status.Conditions).Type);
    }

    [Fact]
    public async Task A_deleted_pod_that_waits_for_its_volume_gives_up_its_room_before_its_finalizers_are_done()
    {
        await WaitOnHalfOfBAsync();
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", "p", new(), TestContext.Current.CancellationToken);
        await GetsBAsync(Make.Pod("q", "3"));
        Assert.NotNull((await GetAsync<V1Pod>("p")).Metadata.DeletionTimestamp);
    }

    [Fact]
    public async Task A_pod_says_that_it_waits_for_the_claim_of_its_ephemeral_volume()
    {
        await StartAsync();
        await _cluster.CreateAsync(Make.Pod("p", with: p => p.Spec.Volumes = [new() { Name = "tmp", Ephemeral = new() }]));
        await Eventually.TrueAsync(async () => (await GetAsync<V1Pod>("p")).Status.Conditions is [_], "the refusal");
        Assert.Contains(
            "waiting for ephemeral volume controller to create the persistentvolumeclaim \"p-tmp\"",
            (await GetAsync<V1Pod>("p")).Status.Conditions[0].Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_failure_clears_the_nomination_even_if_it_is_the_same_as_last_time()
    {
        var nominations = new ConcurrentQueue<string?>();
        _cluster.Api.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.AbsolutePath.EndsWith("/pods/p/status", StringComparison.Ordinal))
                nominations.Enqueue(
                    KubernetesJson.Deserialize<V1Pod>(await request.Content!.ReadAsStringAsync(cancel)).Status.NominatedNodeName
                );
            return null;
        };
        var pod = Storage.Pod("p", "c");
        pod.Status.Conditions =
        [
            new()
            {
                Type = "PodScheduled",
                Status = "False",
                Reason = "SchedulerError",
                Message = ProvisioningFailed,
            },
        ];
        await _cluster.CreateAsync(Storage.Class("made", "csi.example.com"));
        await _cluster.CreateAsync(Storage.Claim("c", storageClass: "made"));
        await _cluster.CreateAsync(pod);
        await StartAsync();
        await SelectedAsync();
        var node = (await GetAsync<V1PersistentVolumeClaim>("c")).Metadata.Annotations[SelectedNode];

        await ChangeClaimAsync(c => c.Metadata.Annotations.Remove(SelectedNode));

        await Eventually.TrueAsync(() => nominations.Count >= 2, "a second write");
        Assert.Equal([node, null], nominations.Take(2));
    }

    [Fact]
    public async Task A_pod_waits_for_its_ResourceClaim_and_gets_the_devices_with_the_node()
    {
        // Before the start: each resource has its own watch, so the scheduler could see the claim before the devices.
        await _cluster.CreateAsync(Devices.Class(selector: $"device.attributes['{Devices.Driver}'].model == 'large'"));
        await _cluster.CreateAsync(Devices.Slice("a", Devices.Device("1")));
        await _cluster.CreateAsync(Devices.Slice("b", Devices.Device("1", "large")));
        await StartAsync();
        await _cluster.CreateAsync(Devices.Pod("p", "c"));
        await _cluster.CreateAsync(Devices.Claim("c", Devices.Request()));
        await Eventually.TrueAsync(async () => (await GetAsync<V1Pod>("p")).Spec.NodeName == "b", "the pod is bound");
        var claim = await GetAsync<Resourcev1ResourceClaim>("c");
        Assert.Equal("b", Assert.Single(claim.Status.Allocation.Devices.Results).Pool);
        Assert.Equal("p", Assert.Single(claim.Status.ReservedFor).Name);
        // It was no failure that the pod had to wait.
        await ExpectedEvents.In(_cluster.Client).NoneAsync("Warning FailedScheduling *", before: "Normal Scheduled *");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _leading;
        await _events.DisposeAsync();
        _scheduler.Dispose();
        await _cluster.DisposeAsync();
        _stop.Dispose();
    }

    private async Task StartAsync()
    {
        await _cluster.CreateAsync(Make.Node("a"));
        await _cluster.CreateAsync(Make.Node("b"));
        _ = _scheduler.StartAsync(_stop.Token);
        _leading = _scheduler.LeadAsync(_stop.Token);
    }

    /// <summary>The pod p holds two of node b's four CPUs, for a volume that nobody binds.</summary>
    private async Task WaitOnHalfOfBAsync()
    {
        await StartAsync();
        await _cluster.CreateAsync(Storage.Class("local"));
        await _cluster.CreateAsync(Storage.Volume("v", node: "b"));
        await _cluster.CreateAsync(Storage.Claim("c"));
        var waiting = Storage.Pod("p", "c");
        waiting.Metadata.Finalizers = ["example.com/keep"];
        waiting.Spec.Containers[0].Resources.Requests["cpu"] = new("2");
        await _cluster.CreateAsync(waiting);
        await Eventually.TrueAsync(async () => (await GetAsync<V1Pod>("p")).Status.NominatedNodeName == "b", "the pod is nominated");
    }

    private async Task<V1Pod> GetsBAsync(V1Pod pod)
    {
        pod.Spec.NodeSelector = new Dictionary<string, string> { [Storage.Hostname] = "b" };
        var created = await _cluster.CreateAsync(pod);
        await Eventually.TrueAsync(async () => (await GetAsync<V1Pod>(pod.Name())).Spec.NodeName == "b", $"{pod.Name()} is bound");
        return created;
    }

    private Task SelectedAsync() =>
        Eventually.TrueAsync(
            async () => (await GetAsync<V1PersistentVolumeClaim>("c")).Metadata.Annotations?.ContainsKey(SelectedNode) == true,
            "a node is written on the claim"
        );

    private async Task ChangeClaimAsync(Action<V1PersistentVolumeClaim> change)
    {
        var claim = await GetAsync<V1PersistentVolumeClaim>("c");
        claim.Metadata.Annotations ??= new Dictionary<string, string>();
        change(claim);
        await _cluster.Client.Resources<V1PersistentVolumeClaim>().UpdateAsync(claim, TestContext.Current.CancellationToken);
    }

    private Task<T> GetAsync<T>(string name, string? ns = "default")
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        _cluster.Client.Resources<T>().GetAsync(ns, name, TestContext.Current.CancellationToken);

    private async Task ToldAsync(string reason, string message) =>
        await ExpectedEvents.In(_cluster.Client).UntilAsync($"* {reason} {message}");
}
