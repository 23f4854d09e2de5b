using System.Net;
using System.Text;
using Ballast.ComponentBase.Commands;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.StaticPods;
using Ballast.Kubelet.Tests.Api;
using Ballast.Testing;
using Ballast.Testing.Events;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>
/// Somebody who may create pods wants a command of theirs to run as a process of the host, where it is root. Only static pods are such
/// processes.
/// </summary>
public sealed class PodAsHostProcessTests : WholeKubelet
{
    private const string Manifest = """
        apiVersion: v1
        kind: Pod
        metadata: {name: sleeper, namespace: kube-system}
        spec:
          containers:
          - {name: app, image: image, command: [sleep, "1000"]}
        """;

    // What the attacker's process leaves behind.
    private string Trace => Folder["trace"];

    private V1Pod Attack(string name = "attack")
    {
        var pod = Build.Pod(isStatic: false, containers: Build.App("app", "sh", "-c", $"touch {Trace}; sleep 1000"));
        (pod.Metadata.Name, pod.Metadata.Uid) = (name, null);
        return pod;
    }

    [Theory]
    [InlineData("file")]
    [InlineData("http")]
    public async Task An_annotation_names_another_source(string source)
    {
        Run();
        var pod = Attack();
        pod.Metadata.Annotations = new Dictionary<string, string>
        {
            ["kubernetes.io/config.source"] = source,
            ["kubernetes.io/config.hash"] = "0123",
        };
        await Pods.CreateAsync(pod, Cancel);
        var running = await Until("default", "attack", IsReady, "readiness as any other pod");
        Assert.StartsWith("hollow://", running!.Status.ContainerStatuses.Single().ContainerID, StringComparison.Ordinal);
        Assert.Empty(Processes.ListPodSandboxes());
        Assert.False(File.Exists(Trace));
    }

    [Fact]
    public async Task The_process_runtime_is_there_for_all_pods()
    {
        Run(ordinary: Processes);
        var pod = Attack();
        pod.Spec.Volumes =
        [
            new V1Volume
            {
                Name = "v",
                HostPath = new V1HostPathVolumeSource { Path = Folder["made"], Type = "DirectoryOrCreate" },
            },
        ];
        await Pods.CreateAsync(pod, Cancel);
        await ExpectedEvents.In(Client).UntilAsync("*runs static pods only*");
        Assert.Empty(Processes.ListPodSandboxes());
        Assert.False(File.Exists(Trace) || Directory.Exists(Folder["made"]));
    }

    [Fact]
    public void A_kubelet_with_an_API_server_is_not_started_with_the_process_runtime_for_all_pods()
    {
        var options = new KubeletOptions(
            "node-1",
            IPAddress.Loopback,
            "kubelet.conf",
            Folder.Path,
            Folder["logs"],
            null,
            TimeSpan.FromSeconds(20),
            new NodeOptions(
                true,
                [],
                new Dictionary<string, string>(),
                new Dictionary<string, string>(),
                1,
                TimeSpan.FromSeconds(10),
                TimeSpan.FromMinutes(5),
                TimeSpan.FromSeconds(40)
            ),
            IPAddress.Loopback,
            0,
            "",
            "",
            null,
            "process://",
            "process://",
            null
        );
        Assert.Throws<UsageException>(() => RuntimeEndpoint.Create(options, TimeProvider.System, NullLoggerFactory.Instance));
    }

    /// <summary>With etcd or an API server in their hands, too: what the API says of a uid does not reach a static pod.</summary>
    [Fact]
    public async Task A_pod_has_the_uid_of_a_static_pod()
    {
        var uid = new ManifestReader("node-1", _ => [], "").Read(Manifest, "", DateTimeOffset.UnixEpoch).Pod.Metadata.Uid;
        await File.WriteAllTextAsync(Folder["manifests/sleeper.yaml"], Manifest, Cancel);
        var (forged, other) = (Attack("a"), Attack("b"));
        (forged.Metadata.Uid, forged.Metadata.ResourceVersion) = (uid, "1");
        (other.Metadata.Uid, other.Metadata.ResourceVersion) = (Guid.NewGuid().ToString(), "1");
        var list = KubernetesJson.Serialize(
            new V1PodList
            {
                ApiVersion = "v1",
                Kind = "PodList",
                Metadata = new V1ListMeta { ResourceVersion = "1" },
                Items = [forged, other],
            }
        );
        Server.Intercept = (request, _) =>
            Task.FromResult(
                request.RequestUri is { AbsolutePath: "/api/v1/pods" } uri && !uri.Query.Contains("watch=", StringComparison.Ordinal)
                    ? new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(list, Encoding.UTF8, "application/json") }
                    : null
            );
        Run();
        await Eventually.TrueAsync(() => Hollow.ListPodSandboxes().Count > 0, "the list's other pod");

        // Whatever the kubelet took for the static pod's spec is what it starts now.
        await Eventually.TrueAsync(() => Processes.ListContainers(uid).Any(c => c.State == ContainerState.Running), "the static pod");
        await Processes.StopContainerAsync(
            Processes.ListContainers(uid).First(c => c.State == ContainerState.Running).Id,
            TimeSpan.Zero,
            Cancel
        );
        await Eventually.TrueAsync(
            () => Processes.ListContainers(uid).Any(c => c is { Config.Attempt: > 0, State: ContainerState.Running }),
            "the next container"
        );
        Assert.All(Processes.ListContainers(uid), c => Assert.Equal(["sleep", "1000"], c.Config.Command));
        Assert.False(File.Exists(Trace));
    }
}
