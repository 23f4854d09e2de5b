using Ballast.Kubelet.Api;
using Ballast.Kubelet.Serving;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>What a pod's status and events say, in upstream's words.</summary>
public sealed class PodStatusTests : KubeletOnFakeCri
{
    private const string Plain = "containers: [{name: app, image: image}]";

    [Fact]
    public async Task A_container_that_has_died_is_reported_and_counted_before_its_successor_is_there()
    {
        using var mayGoOn = new ManualResetEventSlim();
        Run(Runtime);
        await RunPodAsync("pod", Plain);
        Fake.CreateRefusal = () => mayGoOn.Wait(Patience.Seconds(60), Cancel) ? null : "too late";

        Fake.End(await RunningAsync("pod"), 77, "Error");

        Assert.False(IsReady(await UntilApp(app => app.State.Terminated?.ExitCode == 77, "its death")));
        mayGoOn.Set();
        await UntilApp(app => app is { RestartCount: 1, Ready: true }, "its successor");
        Assert.Equal(1, KubeletMetrics.TerminatedContainers.WithLabels("container", "77", "Error").Value);
    }

    [Fact]
    public async Task Containers_that_were_removed_from_the_runtime_keep_their_history()
    {
        Run(Runtime);
        var uid = (await CreateWithAsync($"{Plain}\ninitContainers: [{{name: init, image: image}}]")).Uid();
        var init = await RunningAsync("pod", "init");
        Fake.End(init, 0, "Completed");
        await Until("default", "pod", IsReady, "readiness");
        await File.WriteAllTextAsync(Folder[$"logs/default_pod_{uid}/app/4.log"], "", Cancel);

        Fake.Containers.TryRemove(init, out _);
        await UntilRelistedAsync(uid, 1);
        Fake.Containers.Clear();

        var pod = await Until("default", "pod", p => p!.Status.InitContainerStatuses[0].State.Running is not null, "its new beginning");
        Assert.Equal(("Pending", "True"), (pod!.Status.Phase, pod.Status.Conditions.Single(c => c.Type == "Initialized").Status));
        Fake.End(await RunningAsync("pod", "init"), 0, "Completed");
        var app = (await UntilApp(app => app.Ready, "its return"))!.Status.ContainerStatuses[0];
        Assert.Equal((5, "ContainerStatusUnknown"), (app.RestartCount, app.LastState.Terminated?.Reason));
    }

    [Fact]
    public async Task A_pod_that_must_not_run_twice_fails_if_its_container_vanishes()
    {
        Run(Runtime);
        await RunPodAsync("pod", $"{Plain}\nrestartPolicy: Never");
        Fake.Containers.Clear();
        await UntilApp(app => app.State.Terminated?.Reason == "ContainerStatusUnknown", "its loss");
        Assert.Empty(Fake.Containers);
    }

    [Fact]
    public async Task The_image_is_the_runtimes_and_a_pods_messages_share_12_KiB()
    {
        Run(Runtime);
        var four = string.Join(", ", "abcd".Select(name => $"{{name: {name}, image: image}}"));
        await RunPodAsync("pod", $"restartPolicy: Never\ncontainers: [{four}]");
        var id = await RunningAsync("pod", "a");
        await File.WriteAllTextAsync(Fake.Containers[id].Config.Mounts[^1].HostPath, new string('x', 4000), Cancel);

        Fake.End(id, 1, "Error");

        var a = (await Until("default", "pod", p => !IsReady(p), "its end"))!.Status.ContainerStatuses[0];
        Assert.Equal(("sha256:image", 3072), (a.Image, a.State.Terminated.Message.Length));
    }

    [Fact]
    public async Task Conditions_name_containers_in_the_order_of_the_spec_and_say_what_a_gate_is()
    {
        Fake.CreateRefusal = () => "not yet";
        Run(Runtime);
        await CreateWithAsync(
            """
            containers:
            - {name: z, image: image, restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [42]}}]}
            - {name: a, image: image}
            """
        );
        await UntilConditionAsync("pod", "Ready", "containers with unready status: [z a]");
        await UntilConditionAsync("pod", "AllContainersRestarting", null);

        Fake.CreateRefusal = () => null;
        await CreatePodAsync("gated", $"{Plain}\nreadinessGates: [{{conditionType: lb}}]");
        const string Closed = """{"status": {"conditions": [{"type": "lb", "status": "False"}]}}""";
        await Pods.StrategicMergePatchAsync("default", "gated", Closed, Cancel, "status");
        await UntilConditionAsync("gated", "Ready", "the status of pod readiness gate \"lb\" is not \"True\", but False");
    }

    [Fact]
    public async Task A_pod_waits_for_the_nodes_network_unless_it_uses_the_hosts()
    {
        (Fake.Network.Status, Fake.Network.Reason) = (false, "NetworkPluginNotReady");
        await ReconnectAsync();
        Run(Runtime);
        await RunPodAsync("host", $"{Plain}\nhostNetwork: true");
        var hosts = (await ConfigAsync("host")).Mounts.Single(m => m.ContainerPath == "/etc/hosts").HostPath;
        Assert.Equal("# Kubernetes-managed hosts file (host network).", (await File.ReadAllLinesAsync(hosts, Cancel))[0]);

        await CreatePodAsync("pod", Plain);
        await UntilEventAsync("NetworkNotReady", "network is not ready: container runtime network not ready: NetworkReady=false");
        Assert.Single(Fake.Sandboxes);
        Fake.Network.Status = true;
        await Until("default", "pod", IsReady, "its start");
    }

    [Fact]
    public async Task What_bypasses_the_scheduler_must_still_tolerate_NoExecute_and_be_for_Linux()
    {
        V1Taint[] taints = [new() { Key = "drain", Effect = "NoExecute" }];
        Run(Runtime, o => o with { Node = o.Node with { Taints = taints } });
        await UntilNodeAsync(_ => true);
        await RunPodAsync("tolerant", $"{Plain}\ntolerations: [{{key: drain, operator: Exists}}]");
        await CreatePodAsync("other", Plain);
        await CreateAsync(pod => pod.Metadata.Labels = new Dictionary<string, string> { ["kubernetes.io/os"] = "windows" });

        await Until("default", "other", pod => pod!.Status?.Reason == "TaintToleration", "its rejection");
        await Until("default", "pod", pod => pod!.Status?.Reason == "PodOSSelectorNodeLabelDoesNotMatch", "its rejection");
    }

    [Fact]
    public async Task A_full_hostname_must_fit_into_the_kernel()
    {
        Run(Runtime);
        await CreateWithAsync($"{Plain}\nsubdomain: {new string('s', 60)}\nsetHostnameAsFQDN: true");
        await UntilEventAsync("FailedCreatePodSandBox", "is too long (64 characters is the max, 76 characters requested)");
    }

    [Fact]
    public void The_class_that_the_API_has_given_a_pod_is_left_alone() =>
        Assert.Null(
            PodStatusPatch.Between(Build.Pod() with { Status = new() { QosClass = "Burstable" } }, new() { QosClass = "BestEffort" })
        );

    [Fact]
    public async Task A_pod_is_ready_after_a_postStart_hook_that_outlasts_a_relist()
    {
        var relists = 0;
        Fake.BeforeCall = method => Interlocked.Add(ref relists, method == "ListContainers" && !Fake.Commands.IsEmpty ? 1 : 0);
        Fake.Exec = () => SpinWait.SpinUntil(() => Volatile.Read(ref relists) > 1, Patience.Seconds(60)) ? 0 : 1;
        Run(Runtime);
        await RunPodAsync("pod", "containers: [{name: app, image: image, lifecycle: {postStart: {exec: {command: [hook]}}}}]");
        Assert.Equal(["hook"], Fake.Commands);
    }

    [Fact]
    public async Task A_new_pod_with_resources_of_its_own_is_not_being_resized()
    {
        Run(Runtime);
        var pod = await RunPodAsync("pod", Plain + "\nresources: {requests: {cpu: 1}, limits: {cpu: 2, memory: 1Gi}}");
        Assert.DoesNotContain(pod.Status.Conditions, c => c.Type is "PodResizeInProgress" or "PodResizePending");
        await Events.NoneAsync("* Resize*", before: "Normal Started *");
    }

    [Fact]
    public async Task A_label_that_the_watch_of_the_node_has_not_brought_yet_admits_a_pod()
    {
        Run(Runtime);
        await RunPodAsync("first", Plain);
        var node = await Client.Resources<V1Node>().GetAsync(null, "node-1", Cancel);
        node.Metadata.Labels["disk"] = "ssd";
        Server.Intercept = (request, _) =>
            Task.FromResult<HttpResponseMessage?>(
                request.Method == HttpMethod.Get && request.RequestUri!.Segments[^1] == "node-1"
                    ? new() { RequestMessage = request, Content = new StringContent(k8s.KubernetesJson.Serialize(node)) }
                    : null
            );

        await RunPodAsync("pod", Plain + "\nnodeSelector: {disk: ssd}");
    }

    [Fact]
    public async Task A_node_lists_its_handlers_by_name_and_only_the_features_that_upstream_knows()
    {
        Fake.Abilities = new() { RuntimeHandlers = { "cab".Select(name => new global::Cri.V1.RuntimeHandler { Name = $"{name}" }) } };
        await ReconnectAsync();
        Run(Runtime);
        await UntilNodeAsync(node => node.RuntimeHandlers is [{ Name: "a" }, { Name: "b" }, { Name: "c" }]);
        await UntilNodeAsync(node => !node.DeclaredFeatures.Contains("GuaranteedQoSPodCPUResize"));
    }

    [Fact]
    public async Task A_node_tells_of_its_reboot()
    {
        Run(Runtime);
        await UntilNodeAsync(_ => true);
        await StopAsync();
        var earlier = new { status = new { nodeInfo = new { bootID = "earlier" } } };
        await Client.Resources<V1Node>().MergePatchAsync(null, "node-1", earlier, Cancel, "status");
        Run(Runtime);
        await UntilEventAsync("Rebooted", "Node node-1 has been rebooted, boot id: ");
    }

    private Task UntilRelistedAsync(string uid, int containers) =>
        Testing.Eventually.TrueAsync(() => Runtime.ListContainers(uid).Count == containers, "the relist");

    private Task<V1Pod?> UntilConditionAsync(string pod, string type, string? message) =>
        Until("default", pod, p => p?.Status?.Conditions?.Any(c => c.Type == type && c.Message == message) == true, $"{type}: {message}");
}
